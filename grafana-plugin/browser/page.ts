// Opens host.tsx in Chromium, for the tests of one file. TestBuiltPluginWorksInABrowser in pkg/plugin runs the tests,
// and serves the plugin and its backend at BACKEND_URL. Its exporter sees the terms of a and b, and a job in each
// state.
//
// GRAFANA_PACKAGES can name a folder whose node_modules has other versions of Grafana's packages and of React.
import { build } from 'esbuild';
import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';
import { chromium, type Browser, type JSHandle, type Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect } from 'vitest';

import type { Host } from './host';

const { BACKEND_URL = '', GRAFANA_PACKAGES } = process.env;

export let page: Page;
export let host: JSHandle<Host>;
let browser: Browser;
const errors: string[] = [];

async function bundleHost() {
  // esbuild looks for an alias in its working directory.
  const shared = ['data', 'runtime', 'scenes', 'ui'].map((name) => `@grafana/${name}`);
  const alias = Object.fromEntries([...shared, '@emotion/css', 'react', 'react-dom', 'rxjs'].map((n) => [n, n]));
  // Our version of scenes imports files without their extension, and names of a newer router that no test needs.
  const forScenes = {
    '@grafana/schema/dist': resolve('node_modules/@grafana/schema/dist'),
    'react-router-dom': resolve('node_modules/react-router-dom/index.js'),
  };
  const { outputFiles } = await build({
    entryPoints: [resolve('browser/host.tsx')],
    absWorkingDir: resolve(GRAFANA_PACKAGES ?? '.'),
    alias: GRAFANA_PACKAGES ? alias : forScenes,
    bundle: true,
    external: ['monaco-editor'], // no editor of the plugin needs it, and it is large
    write: false,
    logLevel: 'error',
    loader: { '.css': 'empty' },
    // Libraries such as lodash must not find the function define, which SystemJS adds for plugins.
    define: { 'process.env.NODE_ENV': '"production"', 'process.env': '{}', global: 'window', define: 'undefined' },
  });
  return outputFiles[0]?.text;
}

beforeAll(async () => {
  const executablePath = execFileSync('sh', ['-c', 'command -v chromium'], { encoding: 'utf8' }).trim();
  browser = await chromium.launch({ executablePath });
  page = await browser.newPage({ viewport: { width: 1000, height: 800 } });
  page.on('pageerror', (error) => errors.push(error.stack ?? error.message));
  const body = await bundleHost();
  await page.route(
    (url) => url.origin !== BACKEND_URL,
    (route) => route.abort()
  );
  await page.route('**/host.js', (route) => route.fulfill({ body, contentType: 'text/javascript; charset=utf-8' }));
  await page.route('**/img/icons/**', (route) => {
    const icon = route.request().url().replace(/.*\/img\//, '');
    return route.fulfill({ path: `node_modules/@grafana/ui/dist/public/img/${icon}` }).catch(() => route.abort());
  });
  await page.goto(BACKEND_URL);
  expect(errors).toEqual([]);
  host = await page.evaluateHandle(() => window.host);
});
afterEach(() => expect(errors.splice(0)).toEqual([]));
afterAll(() => browser.close());

export const shown = () => host.evaluate((h) => h.shown());
export const row = (fields: object): unknown => expect.objectContaining(fields);

/** done waits until what was opened last has ended without an error, and returns its result. */
export async function done() {
  await expect.poll(shown).toMatchObject({ state: 'Done', errors: [] });
  return shown();
}

/** panel returns the result of a panel with this query. */
export async function panel(query: object, options = {}) {
  await host.evaluate((h, given) => h.openPanel([given.query], given.options), { query, options });
  return done();
}

/** annotation returns the marks of a dashboard's annotation with these settings. */
export async function annotation(settings: object) {
  await host.evaluate((h, given) => h.openAnnotation(given), settings);
  return (await done()).marks;
}
