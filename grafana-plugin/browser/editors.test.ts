// Uses the built plugin in Chromium. TestBuiltPluginWorksInABrowser in pkg/plugin runs this file, and serves the
// plugin and its backend at BACKEND_URL. Its exporter sees the terms of a and b, and a job in each state.
//
// GRAFANA_PACKAGES can name a folder whose node_modules has other versions of Grafana's packages and of React.
// PICTURE can name a file for a picture of the query editor.
import { build } from 'esbuild';
import { execFileSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { chromium, type Browser, type JSHandle, type Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';

import type { Editor, Host } from './host';

const { BACKEND_URL = '', GRAFANA_PACKAGES = '.', PICTURE } = process.env;
let browser: Browser;
let page: Page;
let host: JSHandle<Host>;
const errors: string[] = [];

async function bundleHost() {
  const contents = await readFile('browser/host.tsx', 'utf8');
  const { outputFiles } = await build({
    stdin: { contents, loader: 'tsx', resolveDir: resolve(GRAFANA_PACKAGES) },
    nodePaths: [resolve('node_modules')],
    bundle: true,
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

const mount = (editor: Editor, value: object) => host.evaluate((h, m) => h.mount(m.editor, m.value), { editor, value });
const value = () => host.evaluate((h) => h.value);
const runs = () => host.evaluate((h) => h.runs);
const result = () => host.evaluate((h) => h.query(h.value));
const radio = (name: string) => page.getByRole('radio', { name, exact: true });
const filter = (name: string) => page.getByRole('combobox', { name });
const row = (fields: object): unknown => expect.objectContaining(fields);

it('passes the health check', async () => {
  await expect.poll(() => host.evaluate((h) => h.health())).toMatchObject({ status: 'success' });
});

describe('the query editor', () => {
  it.each([
    ['Current', 'Live', [{ leader: 'b', lock: 'background-leader' }]],
    ['Terms', 'Limit', [{ holder: 'b', ongoing: 'true' }, { holder: 'a' }]],
    ['Timeline', 'Limit', [{ leader: 'a' }, { leader: 'b' }]],
    ['Stats', 'Number', [{ leaders: '1' }]],
    ['Handovers', 'Limit', [{ title: 'a got the lock' }, { title: 'b got the lock' }]],
    ['Jobs', '', [{ name: 'invoices', state: 'failing' }]],
  ])('builds a query of the type %s that the backend answers', async (type, field, rows) => {
    await mount('query', { refId: 'A', queryType: 'events', locks: ['$lock'] });
    await radio(type).click();
    expect([await value(), await runs()]).toMatchObject([{ locks: ['$lock'] }, 1]);
    expect((await page.getByText(/^(Live|Limit|Number)$/).allTextContents()).join()).toBe(field);
    await expect.poll(result).toEqual(expect.arrayContaining(rows.map(row)));
  });

  it('starts with the type Current, and switches Live with the keyboard', async () => {
    await mount('query', { refId: 'A' });
    expect(await radio('Current').isChecked()).toBe(true);
    await page.getByRole('switch', { name: 'Live' }).press(' ');
    expect(await value()).toEqual({ refId: 'A', live: true });
  });

  it('keeps the meaning of a saved query of Stats, and selects its number', async () => {
    await mount('query', { refId: 'A', queryType: 'stats' });
    expect(await radio('Holders').isChecked()).toBe(true);
    await expect.poll(result).toEqual([{ holders: '1' }]);
    await radio('Leaders').click();
    await expect.poll(result).toEqual([{ leaders: '1' }]);
  });

  it('keeps the limit in the valid range', async () => {
    await mount('query', { refId: 'A', queryType: 'terms' });
    for (const [typed, limit] of Object.entries({ '99999': 10000, '-3': undefined })) {
      await page.getByRole('spinbutton').fill(typed);
      await page.keyboard.press('Tab');
      expect(await value()).toEqual({ refId: 'A', queryType: 'terms', limit });
    }
  });

  it("offers the exporter's names, and accepts variables", async () => {
    await mount('query', { refId: 'A', queryType: 'timeline' });
    await filter('Targets').click();
    await page.getByRole('option', { name: 'prod-eu' }).click();
    await page.keyboard.press('Escape');
    await filter('Locks').fill('$lock');
    await page.getByRole('option', { name: '$lock' }).click();
    await expect.poll(value).toMatchObject({ targets: ['prod-eu'], locks: ['$lock'] });
    if (PICTURE) {
      await mount('query', await value());
      await page.locator('main').screenshot({ path: PICTURE, animations: 'disabled' });
    }
  });

  it('names each control after its label', async () => {
    await mount('query', { refId: 'A', queryType: 'terms' });
    expect(await page.getByRole('combobox', { name: /^(Targets|Databases|Locks)/ }).count()).toBe(3);
    expect(await page.getByRole('spinbutton', { name: 'Limit' }).count()).toBe(1);
  });
});

it('edits annotations, which always show handovers', async () => {
  await mount('annotation', { refId: 'Anno', queryType: 'terms' });
  expect(await page.getByRole('radio').count()).toBe(0);
  await page.getByRole('spinbutton').fill('1');
  await page.keyboard.press('Tab');
  const titles = (await host.evaluate((h) => h.annotations(h.value))).map(({ title }) => title);
  expect(titles.filter((title) => title !== 'no leader')).toEqual(['b got the lock']);
});

it('edits a variable, which gets the names', async () => {
  await mount('variable', { refId: 'V', kind: 'databases' });
  await radio('Locks').click();
  expect(await filter('Locks').count()).toBe(0);
  expect(await host.evaluate((h) => h.variable(h.value))).toEqual([{ text: 'background-leader' }]);
  expect(await host.evaluate((h) => h.variable({ ...h.value, targets: ['another'] }))).toEqual([]);
});

describe('the settings page', () => {
  const options = { url: '', access: 'proxy', basicAuth: false, jsonData: {}, secureJsonFields: {} };

  it('accepts the URL, and keeps the token in the secure settings', async () => {
    await mount('config', options);
    await page.getByPlaceholder('http://leader-exporter:18861').fill('http://exporter');
    await page.getByLabel(/^Bearer token/).fill('t');
    const secure = { secureJsonData: { bearerToken: 't' }, secureJsonFields: { bearerToken: false } };
    expect(await value()).toEqual({ ...options, url: 'http://exporter', ...secure });
    await mount('config', { ...options, secureJsonFields: { bearerToken: true } });
    await page.getByRole('button', { name: /reset/i }).click();
    expect(await value()).toMatchObject({ secureJsonData: { bearerToken: '' } });
  });

  it("does not offer to forward the user's identity", async () => {
    await mount('config', options);
    await page.getByRole('combobox', { name: /authentication method/i }).press('ArrowDown');
    await page.getByRole('option', { name: /Basic authentication/ }).waitFor();
    expect(await page.getByText(/Forward OAuth/).count()).toBe(0);
  });
});
