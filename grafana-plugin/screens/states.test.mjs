// Draws both first screens in each state, with the shipped rules and without them. show opens them by their address and
// by an alert's link, and judges them again after a refresh and a reload.
import assert from 'node:assert/strict';
import test from 'node:test';

import { firstScreen } from './browser.mjs';
import { deployment } from './deployment.mjs';
import { boards, cells, show } from './drawing.mjs';
import { series } from './prometheus.mjs';
import { healthy, manyBroken, states } from './states.mjs';

const screens = boards.map((board) => ({ ...board, panels: firstScreen(board) }));
const more = 'more under "All deployments"';

// texts returns the lines of a list, all of which must have this colour. An empty list says so without a colour.
function texts(lines, color) {
  if (/^(none seen now|nobody seen|no known blind spot) \(plain\)$/.test(lines)) {
    return [];
  }
  assert.ok(lines.endsWith(` (${color})`), lines);
  return lines.slice(0, -` (${color})`.length).split(` (${color}), `);
}

const fleetTexts = (rows) => texts(rows.map((row) => row.Field).join(', '), 'red');
const cut = (lines, limit) => (lines.length > limit ? [...lines.slice(0, limit), more] : lines);
const marks = ({ painted }) => painted.filter((color) => color === 'red' || color === 'purple');

// The legend of the graph always explains the colour red.
const hasRed = ({ 'Leaders over time': graph, ...others }) =>
  marks(graph).includes('red') || JSON.stringify(others).includes('red)');

// describe returns what the screens show, in the form of a state. Both must agree on the lists and the graph.
function describe([one, fleet]) {
  const [problems, alerts] = [fleetTexts(fleet.Problems), fleetTexts(fleet['Firing alerts'])];
  assert.deepEqual(texts(one.Problems, 'red'), cut(problems, 8));
  assert.deepEqual(texts(one['Firing alerts'], 'red'), cut(alerts, 3));
  const notWatched = texts(one['Not watched'], 'plain');
  assert.deepEqual(
    texts(fleet['Not watched'], 'plain'),
    notWatched.map((note) => `${note}: 1`)
  );
  assert.deepEqual(marks(fleet['Leaders over time']), marks(one['Leaders over time']));
  assert.equal(hasRed(fleet), hasRed(one));
  assert.doesNotMatch(JSON.stringify([one, fleet]), /(unknown|not scraped|no answer| seen|"-) \(green/i);
  return {
    replicas: one['Replicas say'],
    database: one['Database says'],
    leader: texts(one.Leader, 'plain').sort(),
    problems,
    alerts,
    notWatched,
    marks: marks(one['Leaders over time']),
    'standbys, gaps, overlaps': [one.Standbys, one['Past gaps'], one['Past overlaps']].join(', '),
    jobs: cells(one['Scheduled jobs'], 'Job', 'State'),
  };
}

for (const [name, { given, ...differences }] of Object.entries(states)) {
  test(name, async () => {
    const [ruled, bare] = [await show(screens, given), await show(screens, given, { hasRules: false })];
    const red = ['never', 'with rules', 'only without rules', 'always'][hasRed(ruled[0]) + 2 * hasRed(bare[0])];
    const want = { ...healthy, ...differences };
    assert.deepEqual({ red, ...describe(ruled) }, want);

    const { replicas, database, leader, problems, alerts, notWatched } = describe(bare);
    assert.deepEqual(
      [replicas, database, leader, problems],
      [want.replicas, want.database, want.leader, want.problems]
    );
    assert.deepEqual(alerts, []);
    assert.match(notWatched.join(), /no rules|no metrics/);
  });
}

test("the fleet's table has both witnesses of each election", async () => {
  const rows = async (state) => {
    const [fleet] = await show([screens[1]], states[state].given, { hasRules: false });
    const titles = ['Election', 'Lock holder', 'Replicas say', 'Database says', 'Leaderless DBs'];
    return [fleet['Without exactly one leader'], ...cells(fleet['Who leads'], ...titles).split('; ')];
  };
  assert.deepEqual(await rows('two elections, one without a leader'), [
    '1 deployment (red), 1 deployment (red)',
    'default, a, 1 leader (green), 1 leader (green), - (grey)',
    'mail, -, no leader (red), no leader (red), - (grey)',
  ]);
  assert.deepEqual(await rows('an overlap'), [
    '1 deployment (red), 0 deployments (plain)',
    'default, b, 2 leaders (red), 1 leader (green), - (grey)',
  ]);
  assert.deepEqual(await rows('one of two databases without a leader'), [
    '0 deployments (plain)',
    'default, a, not scraped (grey), 1 leader (green), 1 (red)',
  ]);
});

test("the fleet's table has one row for an election with holders in several databases", async () => {
  const [fleet] = await show([screens[1]], deployment({ beside: { terms: { d: [0, 999] } } }), { hasRules: false });
  assert.equal(cells(fleet['Who leads'], 'Lock holder', 'Database says'), 'several holders, 1 leader (green)');
});

test('pages come before tickets', async () => {
  const alert = (name, severity) =>
    series('ALERTS', { deployment: 'prod', alertname: `BackgroundLeader${name}`, alertstate: 'firing', severity }, 1);
  const input = [...deployment(), alert('Gap', 'warning'), alert('Missing', 'critical')];
  const shown = await show(screens, input, { hasRules: false });
  assert.deepEqual(describe(shown).alerts, ['BackgroundLeaderMissing', 'BackgroundLeaderGap']);
});

test('twenty broken deployments all have their lines, and leave the legend and the notes as they are', async () => {
  const [fleet] = await show([screens[1]], manyBroken, { hasRules: false });
  assert.equal(fleet.Problems.length, 40);
  assert.equal(fleet['Without exactly one leader'], '20 deployments (red), 20 deployments (red)');
  const last = fleet.Problems.slice(-1);
  assert.equal(cells(last, 'Deployment', 'Field'), 'shop-19, Nobody holds the lock (red)');
  assert.deepEqual(fleet['Leaders over time'].legend, [
    'replicas say, at worst (blue)',
    'database says, at worst (plain)',
    'no leader (red)',
    'several leaders (purple)',
  ]);
  assert.deepEqual(texts(fleet['Not watched'], 'plain'), ['loops and workers: 20', 'alerts (no rules): 20']);
});

test('a list says that it is cut only if it is', async () => {
  const alert = (loop) =>
    series('ALERTS', { deployment: 'prod', alertname: 'BackgroundLoopFailing', alertstate: 'firing', loop }, 1);
  for (const loops of ['abc', 'abcd']) {
    const [one] = await show([screens[0]], [...deployment(), ...[...loops].map(alert)], { hasRules: false });
    assert.deepEqual(
      texts(one['Firing alerts'], 'red'),
      cut(
        [...loops].map((loop) => `BackgroundLoopFailing ${loop}`),
        3
      )
    );
  }
  const tenants = [...'abcde'].flatMap((name) => deployment({ terms: { [name]: [0, 999] }, datname: name }));
  const [one] = await show(
    [screens[0]],
    [series('leader_lock_up', { deployment: 'prod' }, 1), ...tenants.filter((each) => each.series.includes('datname'))],
    { hasRules: false }
  );
  assert.deepEqual(texts(one.Leader, 'plain'), [...'abcd', 'more in "Current term"']);
});
