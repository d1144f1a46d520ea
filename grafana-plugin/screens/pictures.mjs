// Writes a picture of each dashboard's first screen into the folder that the argument names. With a theme and the name
// of a state as further arguments, such as: light "a gap", it draws that state instead. "many broken" fills the lists.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { firstScreen, openBrowser } from './browser.mjs';
import { deployment, from, never, until } from './deployment.mjs';
import { answer, now, variablesOf } from './prometheus.mjs';
import { manyBroken, states } from './states.mjs';

const [folder, theme, state] = process.argv.slice(2);

// The time of promtool begins in 1970. The database and the browser get a later one.
const epoch = Date.parse('2026-12-01T09:02:00Z') / 1000;
const end = state ? now : 3600;
const onLaterClock = ({ series, values }) => ({
  series,
  values:
    series.startsWith('leader_job_') && series.includes('_timestamp_seconds')
      ? values.replace(/-?[\d.]+/g, (time) => epoch + Number(time))
      : values,
});

function service(name, terms, more) {
  const pods = Object.entries(terms).map(([pod, term]) => [`${name}-7d9f-${pod}`, term]);
  return deployment({ end, labels: { deployment: name }, terms: Object.fromEntries(pods), ...more });
}

// A gap of five minutes, and an overlap of four. The two handovers fall between scrapes, so the lines do not dip.
// Two jobs are in trouble, so that the lists of problems and alerts have something to show.
const at = (time) => Date.parse(`2026-${time}Z`) / 1000 - epoch;
const shop = service(
  'shop',
  { x2x: until(500), k8p: [502, 1100], w7t: [1400, 2300], r2d: [2060, 3005], m4h: from(3007) },
  {
    jobs: { backup: 'failing', invoices: 'ok', newsletter: 'overdue' },
    jobTimes: {
      backup: { since: at('12-01T09:45:10'), due: at('12-01T09:45:00'), success: at('11-30T09:51:37') },
      invoices: { due: at('12-01T11:00:00'), success: at('12-01T10:00:04') },
      newsletter: { since: at('12-01T09:45:00'), due: at('12-01T09:30:00'), success: at('11-24T09:32:18') },
    },
  }
);
const inputs = {
  deployment: shop,
  fleet: [
    ...shop,
    ...service('search', { x2x: from(-5 * 3600), k8p: never }),
    ...service('mail', { m4q: from(-9 * 86400), k8p: never }),
    ...service('billing', { w7t: until(3200), r2d: never }),
  ],
};

if (state === 'many broken') {
  const twenty = Array.from({ length: 20 }, (_, i) => [`job-${i}`, 'failing']);
  Object.assign(inputs, { deployment: deployment({ jobs: Object.fromEntries(twenty) }), fleet: manyBroken });
} else if (state) {
  assert.ok(states[state], `the states are: ${Object.keys(states).join('; ')}`);
  Object.assign(inputs, { deployment: states[state].given, fleet: states[state].given });
}
const browser = await openBrowser(epoch + end, theme);
for (const [name, input] of Object.entries(inputs)) {
  const board = JSON.parse(readFileSync(`../dashboards/${name}.json`, 'utf8'));
  const opened = await browser.open(board, `/d/${board.uid}`, variablesOf(input, end));
  const [panels] = answer([firstScreen(opened)], input.map(onLaterClock), { end, step: 30, epoch });
  const { faults } = await browser.draw(panels);
  await browser.save(join(folder, `dashboard-${name}.png`));
  assert.deepEqual(faults, []);
}
await browser.close();
