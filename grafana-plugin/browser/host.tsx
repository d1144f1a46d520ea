// A page that stands in for Grafana. It loads the built module.js with SystemJS, provides Grafana's published packages
// to it, and sends its requests to the paths of Grafana's HTTP API.
import 'systemjs/dist/system.js';
import 'systemjs/dist/extras/amd.js';
import 'systemjs/dist/extras/named-register.js';

import * as emotion from '@emotion/css';
import * as data from '@grafana/data';
import * as runtime from '@grafana/runtime';
import * as ui from '@grafana/ui';
import * as React from 'react';
import { flushSync } from 'react-dom';
import { createRoot } from 'react-dom/client';
import * as rxjs from 'rxjs';

import type { LeaderDatasource } from '../src/datasource';
import type { plugin as Plugin } from '../src/module';
import type { LeaderQuery, LeaderVariableQuery } from '../src/types';

export type Editor = 'query' | 'annotation' | 'variable' | 'config';

/** Host is what a test can use in the page. */
export interface Host {
  /** mount replaces the page's content with an editor of this value. */
  mount(editor: Editor, value: object): void;
  /** value is the editor's current value, and runs is how often it has asked to run its query. */
  value: object;
  runs: number;
  health(): Promise<{ status: string; message: string }>;
  /** query returns the rows of the first frame. A value is the text that a panel would show. */
  query(query: object): Promise<Array<Record<string, string>>>;
  annotations(query: object): ReturnType<Host['query']>;
  variable(query: object): Promise<unknown[]>;
}

declare global {
  interface Window {
    host: Promise<Host>;
  }
}

const theme = data.createTheme({ colors: { mode: 'dark' } });
const variables: Record<string, string> = { $lock: 'background-leader' };
const settings = { id: 1, uid: 'uid', type: 'plexsphere-leader-datasource', name: 'Leader', jsonData: {}, meta: {} };

async function send({ url, method, params, data: body }: runtime.BackendSrvRequest) {
  const address = params ? `${url}?${data.urlUtil.toUrlParams(params)}` : url;
  const response = await fetch(address, { method, body: body === undefined ? undefined : JSON.stringify(body) });
  const result = { status: response.status, data: (await response.json()) as unknown };
  if (!response.ok) {
    throw Object.assign(new Error(response.statusText), result);
  }
  return result;
}

// The plugin uses only these parts of Grafana's services.
function setServices() {
  const backend = { fetch: (request: runtime.BackendSrvRequest) => rxjs.defer(() => send(request)) };
  runtime.setBackendSrv(backend as unknown as runtime.BackendSrv);
  runtime.setTemplateSrv({ replace: (text = '') => variables[text] ?? text } as runtime.TemplateSrv);
  runtime.setDataSourceSrv({ getInstanceSettings: () => settings } as unknown as runtime.DataSourceSrv);
  runtime.setAppEvents(new data.EventBusSrv());
}

async function loadPlugin() {
  const provided = {
    react: React,
    rxjs,
    '@emotion/css': emotion,
    '@grafana/data': data,
    '@grafana/runtime': runtime,
    '@grafana/ui': ui,
  };
  for (const [name, module] of Object.entries(provided)) {
    System.addImportMap({ imports: { [name]: `package:${name}` } });
    System.set(`package:${name}`, module);
  }
  return (await System.import<{ plugin: typeof Plugin }>('./plugin/module.js')).plugin;
}

function request<Query extends LeaderQuery | LeaderVariableQuery>(query: object) {
  const range = { from: data.dateTime().subtract(1, 'hour'), to: data.dateTime().add(1, 'minute') };
  return { range, scopedVars: {}, targets: [{ refId: 'A', ...query }] } as data.DataQueryRequest<Query>;
}

async function rows(datasource: LeaderDatasource, query: object) {
  const response = await rxjs.lastValueFrom(datasource.query(request(query)));
  const [frame] = response.data as data.DataFrame[];
  if (response.errors?.length || !frame) {
    throw new Error(`no frame: ${JSON.stringify(response.errors)}`);
  }
  const text = (field: data.Field, row: number) => data.getDisplayProcessor({ field, theme })(field.values[row]).text;
  return Array.from({ length: frame.length }, (_, row) =>
    Object.fromEntries(frame.fields.map((field) => [field.name, text(field, row)]))
  );
}

async function start(): Promise<Host> {
  setServices();
  const plugin = await loadPlugin();
  const datasource = new plugin.DataSourceClass(settings as data.DataSourceInstanceSettings);
  const variableSupport = datasource.variables as data.CustomVariableSupport<LeaderDatasource>;
  const editors = {
    query: plugin.components.QueryEditor,
    annotation: datasource.annotations.QueryEditor,
    variable: variableSupport.editor,
    config: plugin.components.ConfigEditor,
  };
  const root = createRoot(document.body.appendChild(document.createElement('main')));
  let mounts = 0;

  function show(editor: Editor, value: object) {
    const Component = editors[editor] as React.ComponentType<object>;
    const change = (next: object) => show(editor, next);
    const props =
      editor === 'config'
        ? { options: value, onOptionsChange: change }
        : { datasource, query: value, onChange: change, onRunQuery: () => host.runs++ };
    host.value = value;
    // Like Grafana's own state, the new value must reach the editor before the next key does.
    flushSync(() =>
      root.render(
        <data.ThemeContext.Provider value={theme}>
          <ui.GlobalStyles />
          <Component key={mounts} {...props} />
          <ui.PortalContainer />
        </data.ThemeContext.Provider>
      )
    );
  }

  const host: Host = {
    value: {},
    runs: 0,
    mount(editor, value) {
      [host.runs, mounts] = [0, mounts + 1];
      show(editor, value);
    },
    health: () => datasource.testDatasource(),
    query: (query) => rows(datasource, query),
    annotations(query) {
      const annotation = { name: 'Leaders', enable: true, iconColor: 'red', target: { refId: 'Anno', ...query } };
      return rows(datasource, datasource.annotations.prepareQuery?.(annotation) ?? {});
    },
    variable: async (query) => (await rxjs.lastValueFrom(variableSupport.query(request(query)))).data as unknown[],
  };
  return host;
}

window.host = start();
