// What the variables select when there is a choice, or when the choice changes. Grafana empties a variable that offers
// nothing, and replaces a value that is no longer offered.
import assert from 'node:assert/strict';
import test from 'node:test';

import { dashboard } from '../scripts/dashboard.mjs';
import { firstScreen } from './browser.mjs';
import { deployment, never, only, until } from './deployment.mjs';
import { boards, browser, cells, draw, linkOfAlert, visit } from './drawing.mjs';
import { variablesOf } from './prometheus.mjs';

const [one, fleet] = boards;
const bare = { hasRules: false };
const named = (name, more) => deployment({ labels: { deployment: name }, ...more });
const selected = ({ address }, name) => new URLSearchParams(address.split('?')[1]).getAll(`var-${name}`).join();
const withLock = (name, input) =>
  only(/^leader_/, input).map((each) => ({ ...each, series: each.series.replace('background-leader', name) }));
const free = deployment({ holders: { a: never } });

test('a deployment that vanished before the time range stays selected, and red', async () => {
  const end = 4500;
  const input = [...named('billing', { end }), ...named('shop', { end, scraped: until(300) })];
  const source = variablesOf(input, end);
  const visits = [
    await visit(one, linkOfAlert(one, 'shop'), source),
    await visit(fleet, `/d/${fleet.uid}?var-deployment=billing&var-deployment=shop`, source),
  ];
  const [shop, both] = await draw(visits, input, { ...bare, end, step: 900 });
  assert.equal(shop.Problems, 'All replicas have vanished (red), The exporter has vanished (red)');
  assert.match(cells(both.Problems, 'Deployment', 'Field'), /^shop, All replicas have vanished \(red\)/);
});

for (const [name, lock, input] of [
  ['beside another', 'background-leader', [...free, ...withLock('archive', deployment())]],
  ['with a name of its own', 'billing', [...only(/^plexsphere_/, free), ...withLock('billing', free)]],
]) {
  test(`an exporter that appears later shows its free lock, ${name}`, async () => {
    const [before, after] = [variablesOf(only(/^plexsphere_/, input)), variablesOf(input)];
    const visits = [];
    for (const board of boards) {
      await browser.open(board, `/d/${board.uid}`, before);
      const refreshed = await browser.refresh(after);
      assert.equal(selected(refreshed, 'lock'), lock);
      visits.push([refreshed, ...(await visit(board, refreshed.address, after))]);
    }
    const [first, second] = await draw(visits, input, bare);
    assert.equal(first.Problems, 'Nobody holds the lock (red)');
    assert.equal(cells(second.Problems, 'Field'), 'Nobody holds the lock (red)');
  });
}

test('the lock of another exporter is offered, whatever its name', async () => {
  const input = withLock('billing', only(/^leader_lock_(up|held)\{/, free));
  const [shown] = await draw([await visit(one, `/d/${one.uid}`, variablesOf(input))], input, bare);
  assert.equal(shown.Problems, 'Nobody holds the lock (red)');
});

test('the links between the dashboards keep the deployment, the lock and the data source', async () => {
  const broken = named('eu/shop+1', { holders: { a: never } });
  const input = [...named('billing'), ...named('eu/shop+1'), ...withLock('mail', only(/lock="/, broken))];
  const source = variablesOf(input);
  const [, all] = await visit(fleet, `/d/${fleet.uid}?var-datasource=mimir&var-lock=mail`, source);
  const [, link] = /"url":"(.*?)"/.exec(JSON.stringify(all.panels));
  // Outside a table, the library encodes the name of the variable in place of the cell's text.
  const [cell, text] = ['${__value.text:percentencode}', 'eu/shop+1'].map(encodeURIComponent);
  const there = await visit(one, link.replace(cell, text), source);
  const back = await visit(fleet, there[2].links[0].url, source);
  for (const view of [...there, ...back]) {
    assert.deepEqual([selected(view, 'datasource'), selected(view, 'lock')], ['mimir', 'mail']);
  }
  const [shop, both] = await draw([there, back], input, bare);
  assert.equal(shop.Problems, 'Nobody holds the lock (red)');
  assert.equal(cells(both.Problems, 'Deployment', 'Field'), 'eu/shop+1, Nobody holds the lock (red)');
});

test('each dashboard starts with the default data source', async () => {
  for (const board of [...boards, dashboard()]) {
    for (const view of await visit(board, `/d/${board.uid}`, () => [])) {
      assert.equal(firstScreen(view)[0].datasource.uid, 'default', board.title);
    }
  }
});

test("the plugin's dashboard keeps a selected database while its server is down", async () => {
  const board = dashboard();
  await browser.open(board, `/d/${board.uid}?var-database=billing&var-database=shop`, () => ['billing', 'shop']);
  assert.equal(selected(await browser.refresh(() => ['billing']), 'database'), 'billing,shop');
});
