// What the tests of this folder share: the two dashboards, and a browser in which to draw them.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after } from 'node:test';

import { openBrowser } from './browser.mjs';
import { answer, now } from './prometheus.mjs';

export const read = (name) => JSON.parse(readFileSync(name, 'utf8'));
export const boards = [read('../dashboards/deployment.json'), read('../dashboards/fleet.json')];

/** cells joins these columns of a table's rows. */
export const cells = (rows, ...titles) =>
  rows.map((row) => titles.flatMap((title) => row[title] ?? []).join(', ')).join('; ');

export const browser = await openBrowser(now);
after(() => browser.close());

/** show draws one list of panels after the other, and returns for each what the panels show. All must be legible. */
export async function show(lists, input, options) {
  const screens = [];
  for (const panels of answer(lists, input, options)) {
    screens.push(await browser.draw(panels));
  }
  assert.deepEqual(
    screens.flatMap(({ faults }) => faults),
    []
  );
  return screens.map(({ shown }) => shown);
}
