import { PluginType, type DataSourceInstanceSettings } from '@grafana/data';
import type { TemplateSrv } from '@grafana/runtime';

import { LeaderDatasource } from '../datasource';

const settings: DataSourceInstanceSettings = {
  id: 1,
  uid: 'uid',
  type: 'plexsphere-leader-datasource',
  name: 'Leader',
  access: 'proxy',
  readOnly: false,
  jsonData: {},
  meta: {
    id: 'plexsphere-leader-datasource',
    name: 'Leader',
    type: PluginType.datasource,
    module: '',
    baseUrl: '',
    info: {
      author: { name: '' },
      description: '',
      links: [],
      logos: { small: '', large: '' },
      screenshots: [],
      updated: '',
      version: '',
    },
  },
};

/** testDatasource returns a data source with these variables. */
export function testDatasource(variables: Record<string, string | string[]> = {}) {
  const templates: TemplateSrv = {
    getVariables: () => [],
    containsTemplate: () => false,
    updateTimeRange: () => undefined,
    replace: (text = '', _scoped, format?: string | ((value: string | string[]) => string)) =>
      text.replace(/\$(\w+)/g, (match, name: string) => {
        const value = variables[name] ?? match;
        // Grafana does not format a custom value for "All".
        return typeof format === 'function' && value !== '__all__' ? format(value) : String(value);
      }),
  };
  return { datasource: new LeaderDatasource(settings, templates) };
}
