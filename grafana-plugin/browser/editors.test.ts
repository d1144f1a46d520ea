// Uses the built plugin's editors. PICTURE can name a file for a picture of the query editor.
import { describe, expect, it } from 'vitest';

import type { Editor, Model } from './host';
import { annotation, host, page, panel, row } from './page';

const { PICTURE } = process.env;

async function mount(editor: Editor, value: Model) {
  await page.mouse.move(0, 0); // a tooltip could cover the next control
  await host.evaluate((h, m) => h.mount(m.editor, m.value), { editor, value });
}

const replace = (value: Model) => host.evaluate((h, given) => h.replace(given), value);
const value = () => host.evaluate((h) => h.value as object);
const runs = () => host.evaluate((h) => h.runs);
const result = async () => {
  const { rows, marks } = await panel(await value());
  return [...rows, ...marks];
};
const radio = (name: string) => page.getByRole('radio', { name, exact: true });
const filter = (name: string) => page.getByRole('combobox', { name });
const limitField = () => page.getByRole('spinbutton');
const isSelected = async (name: string) => (await page.getByText(name, { exact: true }).count()) > 0;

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
    for (const [typed, limit] of Object.entries({ '20000': 10000, '99999': 10000, '-3': undefined })) {
      await limitField().fill(typed);
      await page.keyboard.press('Tab');
      expect(await value()).toEqual({ refId: 'A', queryType: 'terms', limit });
      expect(await limitField().inputValue()).toBe(String(limit ?? ''));
    }
  });

  it('follows a query that Grafana replaces, and does not write the old one back', async () => {
    await mount('query', { refId: 'A', queryType: 'timeline', targets: ['old'] });
    await limitField().fill('5');
    await page.keyboard.press('Tab');
    const next = { refId: 'A', queryType: 'terms', targets: ['new'], limit: 500 };
    await replace(next);
    expect([await radio('Terms').isChecked(), await limitField().inputValue()]).toEqual([true, '500']);
    expect([await isSelected('old'), await isSelected('new')]).toEqual([false, true]);
    await limitField().press('Tab');
    expect(await value()).toEqual(next);
  });

  // A row of a Mixed panel keeps its model when you change its data source.
  it.each([
    ['Prometheus', { expr: 'up', range: true, legendFormat: '__auto' }],
    ['Loki', { expr: '{job="api"}', queryType: 'range', maxLines: 100 }],
    ['Tempo', { query: '{}', queryType: 'traceql', limit: 20 }],
    ['InfluxDB', { measurement: 'cpu', limit: '10', tags: [] }],
  ])('turns a query of %s into one of ours', async (_, model) => {
    await mount('query', { refId: 'A', ...model });
    await radio('Terms').click();
    await expect.poll(result).toEqual([row({ holder: 'b' }), row({ holder: 'a' })]);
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

describe('the annotation editor', () => {
  const titles = async () =>
    (await annotation({ target: await value() })).map(({ title }) => title).filter((title) => title !== 'no leader');

  it.each([
    ['an empty query', { refId: 'Anno' }],
    ['another type', { refId: 'Anno', queryType: 'terms' }],
    ["Grafana's own annotations", { refId: 'Anno', type: 'tags', tags: ['deploy'], matchAny: false, limit: 100 }],
  ])('always shows handovers, also for %s', async (_, model) => {
    await mount('annotation', model);
    expect(await page.getByRole('radio').count()).toBe(0);
    expect(await titles()).toEqual(['a got the lock', 'b got the lock']);
    await limitField().fill('1');
    await page.keyboard.press('Tab');
    expect(await titles()).toEqual(['b got the lock']);
  });

  it('follows a query that Grafana replaces', async () => {
    await mount('annotation', { refId: 'Anno' });
    await limitField().fill('1');
    await page.keyboard.press('Tab');
    await replace({ refId: 'Anno' });
    expect(await limitField().inputValue()).toBe('');
  });
});

describe('the variable editor', () => {
  const names = () => host.evaluate((h) => h.listVariable(h.value));

  it.each([
    ['an empty query', ''],
    ['a query of Prometheus', { refId: 'PrometheusVariableQueryEditor-VariableQuery', qryType: 1, query: 'up' }],
    ['a string', 'label_values(job)'],
  ])('lists the targets for %s, and then what you select', async (_, model) => {
    await mount('variable', model);
    expect([await radio('Targets').isChecked(), await names()]).toEqual([true, ['prod-eu']]);
    await radio('Locks').click();
    expect(await names()).toEqual(['background-leader']);
    expect(await value()).not.toHaveProperty('0');
  });

  it('drops the filter that another kind of names hides, and keeps the others', async () => {
    await mount('variable', { refId: 'V', kind: 'databases', targets: ['prod-$region'], locks: ['another'] });
    await radio('Locks').click();
    expect([await filter('Locks').count(), await names()]).toEqual([0, ['background-leader']]);
    expect(await value()).toEqual({ refId: 'V', kind: 'locks', targets: ['prod-$region'] });
  });

  it('follows a saved variable that filters its own names, and shows that filter', async () => {
    await mount('variable', '');
    await replace({ refId: 'V', kind: 'locks', locks: ['another'] });
    expect([await radio('Locks').isChecked(), await isSelected('another'), await names()]).toEqual([true, true, []]);
  });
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

  it('follows the settings with which Grafana answers "Save & test"', async () => {
    await mount('config', options);
    await page.getByLabel(/^Bearer token/).fill('t');
    await replace({ ...options, url: 'http://saved', secureJsonFields: { bearerToken: true } });
    expect(await page.getByPlaceholder('http://leader-exporter:18861').inputValue()).toBe('http://saved');
    expect(await page.getByLabel(/^Bearer token/).inputValue()).not.toBe('t');
  });

  it("does not offer to forward the user's identity", async () => {
    await mount('config', options);
    await page.getByRole('combobox', { name: /authentication method/i }).press('ArrowDown');
    await page.getByRole('option', { name: /Basic authentication/ }).waitFor();
    expect(await page.getByText(/Forward OAuth/).count()).toBe(0);
  });
});
