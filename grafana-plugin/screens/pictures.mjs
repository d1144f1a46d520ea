// Writes a picture of each dashboard's first screen into the folder that the argument names.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { firstScreen, openBrowser } from './browser.mjs';
import { deployment, from, never, until } from './deployment.mjs';
import { answer, now } from './prometheus.mjs';

// The time of promtool begins in 1970. The database and the browser get a later one.
const epoch = Date.parse('2026-12-01T09:20:00Z') / 1000;
const onLaterClock = ({ series, values }) => ({
  series,
  values: series.includes('_timestamp_seconds') ? values.replace(/-?[\d.]+/g, (time) => epoch + Number(time)) : values,
});

const service = (name, since, more) =>
  deployment({
    labels: { deployment: name },
    terms: { [`${name}-7d9f-x2x`]: from(since), [`${name}-7d9f-k8p`]: never, [`${name}-7d9f-m4q`]: never },
    ...more,
  });
const shop = service('shop', -3 * 86400, { jobs: { backup: 'running', invoices: 'failing', newsletter: 'ok' } });
const inputs = {
  deployment: shop,
  fleet: [
    ...shop,
    ...service('search', -5 * 3600),
    ...service('mail', -9 * 86400),
    ...service('billing', 0, { terms: { 'billing-5c6b-w7t': until(100), 'billing-5c6b-r2d': never } }),
  ],
};

const browser = await openBrowser(epoch + now);
for (const [name, input] of Object.entries(inputs)) {
  const board = JSON.parse(readFileSync(`../dashboards/${name}.json`, 'utf8'));
  const { faults } = await browser.draw(answer([firstScreen(board)], input.map(onLaterClock))[0]);
  await browser.save(join(process.argv[2], `dashboard-${name}.png`));
  assert.deepEqual(faults, []);
}
await browser.close();
