// What the tests of this folder share: the two dashboards, and a browser in which to draw them.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after } from 'node:test';

import { firstScreen, openBrowser } from './browser.mjs';
import { answer, now, variablesOf } from './prometheus.mjs';

export const read = (name) => JSON.parse(readFileSync(name, 'utf8'));
export const boards = [read('../dashboards/deployment.json'), read('../dashboards/fleet.json')];

/** cells joins these columns of a table's rows. */
export const cells = (rows, ...titles) =>
  rows.map((row) => titles.flatMap((title) => row[title] ?? []).join(', ')).join('; ');

export const browser = await openBrowser(now);
after(() => browser.close());

/** linkOfAlert returns the link that an alert has. */
export const linkOfAlert = (board, deployment) =>
  `/d/${board.uid}?var-datasource=prometheus&var-lock=background-leader` +
  (board.uid === boards[0].uid ? `&var-deployment=${deployment}` : '');

/** visit returns a dashboard as it opens at an address, after a refresh, and after a reload. */
export async function visit(board, address, source) {
  const opened = await browser.open(board, address, source);
  const refreshed = await browser.refresh(source);
  return [opened, refreshed, await browser.open(board, refreshed.address, source)];
}

const queries = (board) => JSON.stringify(firstScreen(board).map(({ targets }) => targets.map(({ expr }) => expr)));

/**
 * draw takes a list of visits for each dashboard, and returns what its panels show. They must be legible, and show the
 * same throughout the visits.
 */
export async function draw(visits, input, options) {
  const different = visits.map((views) => [...new Map(views.map((view) => [queries(view), view])).values()]);
  const answered = answer(different.flat().map(firstScreen), input, options);
  const screens = [];
  for (const views of different) {
    let first;
    for (const { address } of views) {
      const { shown, faults } = await browser.draw(answered.shift());
      assert.deepEqual(faults, []);
      assert.deepEqual(shown, (first ??= shown), `the screen differs at ${address}`);
    }
    screens.push(first);
  }
  return screens;
}

/** show visits each dashboard by its address and by an alert's link, and returns what its panels show. */
export async function show(dashboards, input, options) {
  const source = variablesOf(input);
  const deployment = /deployment="(.*?)"/.exec(input[0]?.series)?.[1] ?? 'prod';
  const visits = [];
  for (const board of dashboards) {
    const byAddress = await visit(board, `/d/${board.uid}`, source);
    visits.push([...byAddress, ...(await visit(board, linkOfAlert(board, deployment), source))]);
  }
  return draw(visits, input, options);
}
