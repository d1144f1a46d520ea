import { PluginType, type DataSourceInstanceSettings } from '@grafana/data';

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

export function testDatasource() {
  return new LeaderDatasource(settings);
}
