// What a person sees on the dashboards. pkg/plugin/screen_test.go has the states of the plugin's dashboard.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test, { after } from 'node:test';

import { dashboard } from '../scripts/dashboard.mjs';
import { allPanels, firstScreen, openBrowser } from './browser.mjs';
import { always, deployment, never } from './deployment.mjs';
import { answer, now, series } from './prometheus.mjs';
import { healthy, states } from './states.mjs';

const read = (name) => JSON.parse(readFileSync(name, 'utf8'));
const boards = [read('../dashboards/deployment.json'), read('../dashboards/fleet.json')];
const golden = (name) => read(`pkg/plugin/testdata/${name}.golden`).frames;
const cells = (rows, ...titles) => rows.map((row) => titles.flatMap((title) => row[title] ?? []).join(', ')).join('; ');
const only = (prefix, input) => input.filter((one) => one.series.startsWith(prefix));

const browser = await openBrowser(now);
after(() => browser.close());

// show draws one list of panels after the other, and returns for each what the panels show. All texts must be legible.
async function show(lists, input, options) {
  const screens = [];
  for (const panels of answer(lists, input, options)) {
    screens.push(await browser.draw(panels));
  }
  assert.deepEqual(screens.flatMap(({ faults }) => faults), []);
  return screens.map(({ shown }) => shown);
}

const display = async (panel, frames) => (await browser.draw([{ ...panel, frames }])).shown[panel.title];

async function open(titles, input, hasRules = false) {
  const [shown] = await show([allPanels(boards[0]).filter(({ title }) => titles.includes(title))], input, { hasRules });
  return titles.map((title) => shown[title]);
}

for (const [name, { given, ...differences }] of Object.entries(states)) {
  test(`first screens: ${name}`, async () => {
    const [one, fleet] = await show(boards.map(firstScreen), deployment(given), given);
    const rows = fleet['Who leads'];
    const shown = {
      ...one,
      'Current term': cells(one['Current term'], 'Holder', 'Leads'),
      'Scheduled jobs': cells(one['Scheduled jobs'], 'Job', 'State'),
      'fleet: failing work, in the table': `${fleet['Failing work']}, ${cells(rows, 'Failing')}`,
      'fleet: all, with one leader': fleet.Deployments,
      'fleet: none, several, not scraped, no lock': fleet['Deployments without exactly one leader'],
      'fleet: holder, leaders, lock, exporter': cells(rows, 'Lock holder', 'Leaders', 'Lock', 'Exporter'),
      'fleet: gaps, overlaps, overdue, alerts': cells(rows, 'Gaps', 'Overlaps', 'Overdue', 'Firing alerts'),
    };
    assert.deepEqual(shown, { ...healthy, ...differences });
    assert.deepEqual(
      [cells(rows, 'Standbys'), fleet['Overdue work'], fleet['Firing alerts']],
      [one.Standbys, one['Overdue work'], one['Firing alerts']]
    );
  });
}

test('either replicas or the exporter can name the leader', async () => {
  const titles = ['Leader', 'Firing alerts'];
  for (const [prefix, alerts] of Object.entries({ plexsphere_: 'LeaderExporterDown (red)', leader_: 'none (green)' })) {
    assert.deepEqual(await open(titles, only(prefix, deployment()), true), ['a (green)', alerts]);
  }
  assert.deepEqual(await open(titles, []), ['unknown (grey)', 'unknown (grey)']);
});

test('a pass within its time limit is overdue only after a failure', async () => {
  const labels = { deployment: 'prod', instance: 'a', loop: 'invoices' };
  const loop = (name, value, more) => series(`plexsphere_background_loop_${name}`, { ...labels, ...more }, value);
  const input = [...deployment({ due: -310, failures: {} }), loop('running', 1), loop('timeout_seconds', 3600)];
  assert.deepEqual(await open(['Overdue work'], input, true), ['none (green)']);
  const failure = loop('consecutive_failures', (t) => Number(t > 300));
  const alert = { deployment: 'prod', loop: 'invoices', alertname: 'BackgroundLoopOverdue', alertstate: 'firing' };
  const cutShort = series('ALERTS', alert, 1);
  for (const fault of [failure, cutShort]) {
    assert.deepEqual(await open(['Overdue work'], [...input, fault], true), ['invoices (red)']);
  }
});

test('without replicas, failing jobs show beside a note', async () => {
  const alone = (jobs) => only('leader_', deployment({ jobs }));
  const note = 'loops and workers are not watched (grey)';
  assert.deepEqual(await open(['Failing work'], alone({ backup: 'ok' })), [note]);
  const [shown] = await open(['Failing work'], alone({ backup: 'failing' }));
  assert.deepEqual(shown.split(', ').sort(), ['backup (red)', note]);

  const input = [...alone(), ...deployment({ labels: { deployment: 'whole' } })];
  const [fleet] = await show([firstScreen(boards[1])], input, { hasRules: false });
  assert.equal(fleet['Failing work'], 'loops and workers of some deployments are not watched (grey)');
});

// Prometheus chooses the six names.
test('beyond six names, a list counts the rest', async () => {
  const some = (count, verdict) => Array.from({ length: count }, (_, i) => [`${verdict}-${i}`, verdict]);
  const jobs = Object.fromEntries([...some(9, 'failing'), ...some(7, 'overdue')]);
  const alerts = ['Missing', 'Multiple', 'Gap', 'Overlap', 'Phantom', 'Flapping', 'HeartbeatStale'].map((name) =>
    series('ALERTS', { deployment: 'prod', alertname: `BackgroundLeader${name}`, alertstate: 'firing' }, 1)
  );
  const input = [...only('leader_', deployment({ jobs })), ...alerts];
  const screens = await show(boards.map(firstScreen), input, { hasRules: false });
  for (const shown of screens) {
    assert.match(shown['Failing work'], /^loops [\w ]+ \(grey\), (failing-\d \(red\), ){6}and 3 more \(red\)$/);
    assert.match(shown['Overdue work'], /^(overdue-\d \(red\), ){6}and 1 more \(red\)$/);
    assert.match(shown['Firing alerts'], /^(Background\w+ \(red\), ){6}and 1 more \(red\)$/);
  }
  assert.equal(screens[0]['Scheduled jobs'].length, 16);
});

test('an exhausted worker fails, and so does a loop whose alert fires', async () => {
  const worker = (name, value) => series('plexsphere_worker_exhausted', { deployment: 'prod', worker: name }, value);
  const alert = { deployment: 'prod', loop: 'flaky', alertname: 'BackgroundLoopFailing', alertstate: 'firing' };
  const input = [...deployment(), worker('mailer', 1), worker('well', 0), series('ALERTS', alert, 1)];
  assert.deepEqual(await open(['Failing work'], input), ['flaky (red), mailer (red)']);
});

test('each job has one row, with the worst verdict of two exporters', async () => {
  const job = (state, labels, name = 'backup') => only('leader_job', deployment({ jobs: { [name]: state }, labels }));
  const moved = (input, from, to) => input.map((one) => ({ ...one, series: one.series.replace(from, to) }));
  const [rows] = await open(['Scheduled jobs'], [
    ...job('ok'),
    ...moved(job('overdue'), 'instance="exporter"', 'instance="second"'),
    ...moved(job('failing'), 'schemaname="public"', 'schemaname="other"'),
    ...job('paused', { election: 'mail' }, '007'),
  ]);
  assert.deepEqual(cells(rows, 'Job', 'Election', 'Schema', 'State', 'Last success', 'Next due').split('; '), [
    'backup, default, other, failing (red), none seen, 1970-01-01 01:00:00',
    'backup, default, public, overdue (red), 1970-01-01 00:01:00, 1970-01-01 01:00:00',
    '007, mail, public, paused (orange), 1970-01-01 00:01:00, 1970-01-01 01:00:00',
  ]);
});

test('the table of jobs says what the exporter cannot show', async () => {
  const about = (name, labels, value) => series(`leader_jobs_${name}`, { deployment: 'prod', ...labels }, value);
  const notes = [
    about('readable', { datname: 'app', schemaname: 'secret' }, 0),
    about('attempts_readable', { datname: 'app', schemaname: 'public' }, 0),
    about('omitted', {}, 7),
  ];
  const want = ['cannot read the jobs (grey)', 'cannot see failures (grey)', 'too many jobs to list (grey)'];
  const [alone] = await open(['Scheduled jobs'], notes);
  assert.deepEqual(cells(alone, 'State').split('; '), want);
  const [rows] = await open(['Scheduled jobs'], [...notes, ...only('leader_job_', deployment({ jobs: { a: 'ok' } }))]);
  assert.deepEqual(cells(rows, 'State').split('; '), [...want, 'ok (green)']);
  assert.equal(cells(rows, 'Job', 'Schema'), '-, secret; -, public; -, -; a, public');
});

test('broken deployments come first', async () => {
  const input = [
    ...deployment({ labels: { deployment: '1000' } }),
    ...deployment({ labels: { deployment: 'late' }, due: -310 }),
    ...deployment({ labels: { deployment: 'sick' }, failures: { invoices: 1 } }),
    ...deployment({ labels: { deployment: 'split' }, terms: { a: always, b: always } }),
  ];
  const [fleet] = await show([firstScreen(boards[1])], input, { hasRules: false });
  assert.equal(cells(fleet['Who leads'], 'Deployment'), 'split; late; sick; 1000');
});

test('an election without a leader comes first', async () => {
  const input = [...deployment(), ...deployment({ labels: { election: 'mail' }, terms: { a: never } })];
  const [leader, terms] = await open(['Leader', 'Current term'], input);
  assert.deepEqual(leader.split(', ').sort(), ['a (green)', 'mail: no leader (red)']); // promtool sorts by labels
  assert.equal(cells(terms, 'Election', 'Holder'), 'mail, nobody; default, a');
});

test('four elections are legible, and "Leader" shows no more', async () => {
  const election = (name, more) => deployment({ labels: { election: name }, ...more });
  const led = ['backup', 'index', 'mail'].flatMap((name) => election(name));
  const four = [...led, ...election('usage', { terms: { a: never } })];
  const [{ Leader }] = await show([firstScreen(boards[0])], four, { hasRules: false });
  assert.equal(Leader, 'backup: a (green), index: a (green), mail: a (green), usage: no leader (red)');
  const [ofFive] = await open(['Leader'], [...election('audit'), ...four]);
  assert.match(ofFive, /^(\w+: a \(green\), ){3}usage: no leader \(red\)$/);
});

test('the table of the session says why it has none', async () => {
  const [rows] = await open(['Session that holds the lock'], deployment({ terms: { a: never } }));
  assert.equal(cells(rows, 'Target'), 'the lock is free, or its holder is unknown');
});

test('timelines survive rollouts', async () => {
  const terms = Object.fromEntries([...'abcdefghij'].map((name, i) => [name, [60 * i, 60 * i + 61]]));
  const gone = series('plexsphere_background_leader', { deployment: 'prod', instance: 'gone' }, (t) =>
    t < 200 ? 0 : undefined
  );
  const [lock, replicas] = await open(['Who holds the lock', 'Who leads'], [
    ...deployment({ terms: { ...terms, standby: never } }),
    gone,
  ]);
  assert.deepEqual(lock.default.slice(-3), ['h (purple)', 'i (blue)', 'j (green)']);
  assert.deepEqual(Object.keys(replicas), [...'abcdefghij', 'standby']);
  assert.deepEqual(replicas.e, ['standby (blue)', 'leader (green)', 'standby (blue)']);
});

test('timelines show an outage in words', async () => {
  const input = deployment({ terms: { a: [0, 100] }, database: [0, 500] });
  const [lock, exporter, alerts] = await open(['Who holds the lock', 'Exporter', 'Alerts'], input, true);
  assert.deepEqual(lock, { default: ['a (green)', 'nobody (red)', 'unknown (grey)'] });
  assert.deepEqual(exporter, { db: ['up (green)', 'down (red)'] });
  assert.deepEqual(alerts, { none: ['not firing (green)'], BackgroundLeaderMissing: ['firing (red)'] });
});

test('failures are not green, and numbers are not rounded away', async () => {
  const counter = (name, labels, total) => series(name, { deployment: 'prod', ...labels }, (t) => (total * t) / 600);
  const passes = (loop, result, total) => counter('plexsphere_background_loop_ticks_total', { loop, result }, total);
  const [results, loops, polls, share, totals] = await open(
    [
      'Passes per minute',
      'Passes of each loop',
      'Failed polls per minute',
      'Time without exactly one holder',
      'In this time range',
    ],
    [
      ...['ok', 'error', 'panic', 'lost'].flatMap((result) => [passes('a', result, 0), passes('b', result, 499)]),
      counter('leader_exporter_poll_failures_total', { reason: 'auth', target: 'db' }, 1),
      counter('leader_lock_unheld_seconds_total', { lock: 'background-leader' }, 89),
      counter('leader_lock_terms_total', { lock: 'background-leader' }, 1499),
    ]
  );
  assert.deepEqual(results, { ok: 'green', lost: 'yellow', error: 'red', panic: 'dark-red' });
  assert.deepEqual([polls, share], [{ 'auth, db': 'red' }, { 'no holder': 'orange' }]);
  assert.equal(cells(loops, 'Loop', 'Failed'), 'b, 998 (red); a, 0 (plain)');
  assert.equal(cells(totals, 'New terms', 'No holder'), '1,499, 1.5 mins');
});

test("the plugin's dashboard lists faults first, and gives each holder a colour", async () => {
  const [leader, , timeline] = firstScreen(dashboard());
  assert.match(await display(leader, golden('current')), /^([^(]+\((red|grey)\))+([^(]+\(green\))+$/);
  const bars = new Set(Object.values(await display(timeline, golden('timeline'))).flat());
  const colors = [...bars].map((bar) => bar.split(' ').at(-1)).filter((color) => !/red|grey/.test(color));
  assert.ok(colors.length > 3);
  assert.deepEqual([...new Set(colors)], colors);
});

test("the plugin's dashboard colours the state of each job, and shows names as they are", async () => {
  const panel = firstScreen(dashboard()).find(({ title }) => title === 'Jobs');
  const rows = await display(panel, golden('jobs'));
  assert.deepEqual(cells(rows, 'name', 'state', 'replica', 'paused_until').split('; '), [
    'invoices, failing (red), api-3, -',
    '<b>x</b>, interrupted (red), 1e3, -',
    '007, overdue (red), -, -',
    'mail, paused (orange), -, 2262-01-01 00:00:00',
    'backup, running (blue), api-3, -',
    'cleanup, ok (green), api-1, -',
    'digest, of a newer exporter (grey), -, -',
  ]);
});

test("the plugin's dashboard is legible", async () => {
  const panels = firstScreen(dashboard()).map((panel) => ({ ...panel, frames: golden(panel.targets[0].queryType) }));
  const { faults } = await browser.draw(panels);
  assert.deepEqual(faults, ['Jobs: "of a newer exporter" is cut off']); // no real state is so long
});

// This includes the tables that no test draws.
test('no table scrolls sideways in a window of 1366 pixels', () => {
  const [page, gutter, padding] = [1366 - 32, 8, 18];
  const tooWide = [];
  for (const board of [...boards, dashboard()]) {
    for (const { type, title, gridPos, fieldConfig, transformations = [] } of allPanels(board)) {
      const { include, indexByName = {} } = Object.assign({}, ...transformations.map(({ options }) => options));
      const columns = include?.names ?? Object.keys(indexByName);
      const properties = (fieldConfig.overrides ?? []).flatMap((one) => one.properties);
      const fixed = properties.filter(({ id }) => id === 'custom.width');
      const flexibleColumn = fieldConfig.defaults.custom?.minWidth ?? 150;
      const width = fixed.reduce((sum, { value }) => sum + value, flexibleColumn * (columns.length - fixed.length));
      const room = ((page + gutter) * gridPos.w) / 24 - gutter - padding;
      if (type === 'table' && width > room) {
        tooWide.push(`${board.title}, ${title}: ${width} of ${room} pixels`);
      }
    }
  }
  assert.deepEqual(tooWide, []);
});
