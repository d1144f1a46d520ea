// Runs the variables of a dashboard with Grafana's library, and keeps them in the page's address as Grafana does.
import type { DataSourceInstanceSettings, TimeRange, VariableRefresh } from '@grafana/data';
import { locationService, setDataSourceSrv, type DataSourceSrv } from '@grafana/runtime';
import * as scenes from '@grafana/scenes';

/** Variable is a variable of a dashboard's JSON. */
interface Variable {
  type: 'datasource' | 'query' | 'custom';
  name: string;
  query: string;
  current?: { text: scenes.VariableValue; value: scenes.VariableValue };
  datasource?: { uid: string };
  regex?: string;
  refresh?: VariableRefresh;
  sort?: number;
  multi?: boolean;
  includeAll?: boolean;
  allValue?: string;
}

interface Opening {
  list: Variable[];
  time: { from: string; to: string };
  address: string;
}

/** offer is the test's answer to the query of a variable, for a range in seconds. */
declare function offer(query: unknown, range: number): Promise<string[]>;

// The default data source is not the first by name.
const sources = [
  { name: 'Mimir', uid: 'mimir' },
  { name: 'Prometheus', uid: 'prometheus', isDefault: true },
] as DataSourceInstanceSettings[];
const source = {
  metricFindQuery: async (query: unknown, { range }: { range: TimeRange }) =>
    (await offer(query, range.to.diff(range.from, 'seconds'))).map((text) => ({ text })),
};
setDataSourceSrv({ getList: () => sources, get: () => Promise.resolve(source) } as unknown as DataSourceSrv);

// Grafana publishes no package that reads a dashboard's JSON. This passes on the same settings.
function create({ type, name, query, current, multi, includeAll, allValue, ...rest }: Variable) {
  const { text = '', value = '' } = current ?? {};
  const common = { name, text, value, isMulti: multi, includeAll, defaultToAll: includeAll, allValue };
  switch (type) {
    case 'datasource':
      return new scenes.DataSourceVariable({
        ...common,
        pluginId: query,
        defaultOptionEnabled: text === 'default' && value === 'default',
      });
    case 'query': {
      const { datasource, regex, refresh, sort } = rest;
      return new scenes.QueryVariable({ ...common, query, datasource, regex, refresh, sort });
    }
    case 'custom':
      return new scenes.CustomVariable({ ...common, query });
  }
}

function open({ list, time, address }: Opening) {
  const set = new scenes.SceneVariableSet({ variables: list.map(create) });
  const range = new scenes.SceneTimeRange(time);
  const body = new scenes.SceneCanvasText({ text: '' });
  const scene = new scenes.EmbeddedScene({ $timeRange: range, $variables: set, body });
  locationService.replace(address);
  const sync = new scenes.UrlSyncManager({ updateUrlOnInit: true });
  sync.initSync(scene);
  const deactivate = scene.activate();
  const close = () => {
    sync.cleanUp(scene);
    deactivate();
  };
  return { scene, set, range, close };
}

let dashboard: ReturnType<typeof open> | undefined;

/** variables opens or refreshes a dashboard. It returns its address, and the value of each text, such as "${lock}". */
export async function variables(change: Opening | 'refresh', texts: string[]) {
  if (change !== 'refresh') {
    dashboard?.close();
    dashboard = open(change);
  } else if (dashboard) {
    dashboard.range.onRefresh();
  } else {
    throw new Error('no dashboard is open');
  }
  const { scene, set } = dashboard;
  while (set.state.variables.some((one) => set.isVariableLoadingOrWaitingToUpdate(one))) {
    await new Promise((resolve) => setTimeout(resolve));
  }
  const failed = set.state.variables.find(({ state }) => state.error);
  if (failed) {
    throw new Error(`${failed.state.name}: ${String(failed.state.error)}`);
  }
  const values = Object.fromEntries(texts.map((text) => [text, scenes.sceneGraph.interpolate(scene, text)]));
  return { address: location.pathname + location.search, values };
}
