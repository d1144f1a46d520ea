// A page that stands in for Grafana. It loads the built module.js with SystemJS, provides Grafana's published packages
// to it, and shows its editors.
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
import * as dashboard from './dashboard';
import { isLiveConnected, setDataSource, setServices, settings } from './services';

export type Editor = 'query' | 'annotation' | 'variable' | 'config';
/** Model is the value of an editor. The variables of some data sources have a string. */
export type Model = object | string;

/** Host is what a test can use in the page. */
export interface Host extends Pick<typeof dashboard, 'openPanel' | 'openAnnotation' | 'listVariable' | 'shown'> {
  /** mount replaces the page's content with an editor of this value. */
  mount(editor: Editor, value: Model): void;
  /** replace gives the open editor another value, as Grafana does for a query from the history of Explore. */
  replace(value: Model): void;
  /** value is the editor's current value, and runs is how often it has asked to run its query. */
  value: Model;
  runs: number;
  health(): Promise<{ status: string; message: string }>;
  explore(query: object, isLive: boolean): void;
  isLiveConnected: typeof isLiveConnected;
}

declare global {
  interface Window {
    host: Promise<Host>;
  }
}

// public/app/features/plugins/loader/sharedDependencies.ts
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

async function start(): Promise<Host> {
  setServices();
  const plugin = await loadPlugin();
  const datasource = new plugin.DataSourceClass(settings);
  const source = datasource as unknown as data.DataSourceApi;
  setDataSource(source);
  const variableSupport = datasource.variables as data.CustomVariableSupport<LeaderDatasource>;
  const editors = {
    query: plugin.components.QueryEditor,
    annotation: datasource.annotations.QueryEditor,
    variable: variableSupport.editor,
    config: plugin.components.ConfigEditor,
  };
  const root = createRoot(document.body.appendChild(document.createElement('main')));
  let editor: Editor = 'query';
  let mounts = 0;

  // The properties are those of public/app/features/query/components/QueryEditorRow.tsx, and of
  // public/app/features/datasources/components/DataSourcePluginSettings.tsx.
  function show(value: Model) {
    const Component = editors[editor] as React.ComponentType<object>;
    const props =
      editor === 'config'
        ? { options: value, onOptionsChange: show }
        : { datasource, query: value, onChange: show, onRunQuery: () => host.runs++ };
    host.value = value;
    // Like Grafana's own state, the new value must reach the editor before the next key does.
    flushSync(() =>
      root.render(
        <data.ThemeContext.Provider value={dashboard.theme}>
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
    ...dashboard,
    mount(next, value) {
      editor = next;
      mounts++;
      host.runs = 0;
      // public/app/features/dashboard-scene/settings/variables/components/QueryVariableForm.tsx
      show(editor === 'variable' && !value ? (variableSupport.getDefaultQuery?.() ?? value) : value);
    },
    replace: show,
    health: () => datasource.testDatasource(),
    explore: (query, isLive) => dashboard.explore(source, query, isLive),
    isLiveConnected,
  };
  return host;
}

window.host = start();
