// Runs the plugin's queries, annotations and variables with @grafana/scenes, as a dashboard does.
import * as data from '@grafana/data';
import { getRunRequest } from '@grafana/runtime';
import * as scenes from '@grafana/scenes';
import * as rx from 'rxjs';

import { leader, mixed } from './services';

/** Shown is what a panel has got last. A row has the texts that the panel would show, and a mark its raw values. */
export interface Shown {
  state?: string;
  errors: string[];
  rows: Array<Record<string, string>>;
  marks: Array<Record<string, unknown>>;
  /** executed is the request to the exporter, as the query inspector shows it. */
  executed?: string;
}

export const theme = data.createTheme({ colors: { mode: 'dark' } });

let latest: () => data.PanelData | undefined = () => undefined;
let close = () => {};

/** shown returns the result of what was opened last. */
export function shown(): Shown {
  const { state, errors = [], series = [], annotations = [] } = latest() ?? {};
  const text = (field: data.Field, row: number) => data.getDisplayProcessor({ field, theme })(field.values[row]).text;
  return {
    state,
    errors: errors.map(({ message = '' }) => message),
    rows: rowsOf(series.slice(0, 1), text),
    marks: rowsOf(annotations, (field, row): unknown => field.values[row]),
    executed: series[0]?.meta?.executedQueryString,
  };
}

function rowsOf<Value>(frames: data.DataFrame[], value: (field: data.Field, row: number) => Value) {
  return frames.flatMap(({ length, fields }) =>
    Array.from({ length }, (_, row) => Object.fromEntries(fields.map((field) => [field.name, value(field, row)])))
  );
}

function timeRange() {
  return new scenes.SceneTimeRange({ from: 'now-1h', to: 'now+1m' });
}

function variables() {
  const several = (name: string, value: string[]) =>
    new scenes.CustomVariable({ name, query: value.join(), value, text: value, isMulti: true });
  const all = { query: 'a', includeAll: true, defaultToAll: true };
  return [
    new scenes.ConstantVariable({ name: 'lock', value: 'background-leader' }),
    new scenes.ConstantVariable({ name: 'comma', value: 'a,b' }),
    several('region', ['eu', 'us']),
    several('n', ['1', '$&']),
    new scenes.CustomVariable({ name: 'all', ...all, allValue: '__all__' }),
  ];
}

function open($data?: scenes.SceneDataProvider, ...more: scenes.SceneVariable[]) {
  close();
  const $variables = new scenes.SceneVariableSet({ variables: [...variables(), ...more] });
  const body = new scenes.SceneCanvasText({ text: '' });
  close = new scenes.EmbeddedScene({ $timeRange: timeRange(), $variables, $data, body }).activate();
}

/** openPanel opens a dashboard with one panel. */
export function openPanel(queries: object[], { isMixed = false } = {}) {
  const runner = new scenes.SceneQueryRunner({
    datasource: isMixed ? mixed : leader,
    queries: queries.map((query) => ({ refId: 'A', datasource: leader, ...query })),
  });
  open(runner);
  latest = () => runner.state.data;
}

/** openAnnotation opens a dashboard with one annotation, which has these settings. */
export function openAnnotation(annotation: object) {
  const query = { name: 'Leaders', enable: true, iconColor: 'red', datasource: leader, ...annotation };
  const layer = new scenes.dataLayers.AnnotationsDataLayer({ name: query.name, query });
  open(new scenes.SceneDataLayerSet({ layers: [layer] }));
  latest = () => layer.state.data && { ...layer.state.data, series: [], annotations: layer.state.data.series };
}

/** listVariable returns the values that a query variable offers. */
export async function listVariable(query: object | string) {
  const variable = new scenes.QueryVariable({ name: 'v', datasource: leader, query: query as string });
  open(undefined, variable);
  return (await rx.lastValueFrom(variable.getValueOptions({}))).map(({ value }) => value);
}

/** explore runs a query without scenes, as public/app/features/explore/state/query.ts does. */
export function explore(source: data.DataSourceApi, query: object, liveStreaming: boolean) {
  close();
  const request = {
    app: data.CoreApp.Explore,
    requestId: 'explore_left',
    range: timeRange().state.value,
    scopedVars: {},
    targets: [{ refId: 'A', datasource: leader, ...query }],
    liveStreaming,
  } as data.DataQueryRequest;
  let result: data.PanelData | undefined;
  const running = getRunRequest()(source, request).subscribe((next) => (result = next));
  close = () => running.unsubscribe();
  latest = () => result;
}
