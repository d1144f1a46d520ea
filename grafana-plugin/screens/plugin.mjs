// Serves pkg/plugin/e2e_screen_test.go. It prints the queries of the plugin's dashboard by panel. Then it reads one
// line of answers after the other, and prints what the panels show. With DASHBOARD_PICTURE, it also saves a picture
// there.
import { createInterface } from 'node:readline';

import { dashboard } from '../scripts/dashboard.mjs';
import { allPanels, firstScreen, openBrowser } from './browser.mjs';

const panels = allPanels(dashboard());
const browser = await openBrowser(Date.now() / 1000);
const print = (entries) => console.log(JSON.stringify(Object.fromEntries(entries)));

// present reduces a panel to what it says about the current state.
function present({ type, title }, shown) {
  if (typeof shown === 'string') {
    return shown;
  }
  if (type === 'state-timeline') {
    return Object.values(shown).map((bars) => bars.at(-1)).join();
  }
  const lock = (row) => (row.Leads ? `${row.Leads}, ${row.State.replace(/ \(backend \d+\)|: .+/, '')}` : '');
  const describe = (row) => (title === 'Jobs' ? `${row.Job}: ${row.State}` : lock(row));
  return shown.map(describe).join();
}

// No published component draws the timeline, so the jobs take its place.
async function save([leader, current, timeline, jobs], path) {
  await browser.draw([leader, current, { ...jobs, gridPos: timeline.gridPos }]);
  await browser.save(path);
}

print(panels.map(({ title, targets: [{ queryType, stat }] }) => [title, { queryType, stat }]));
for await (const line of createInterface({ input: process.stdin })) {
  const answers = JSON.parse(line);
  const answered = panels.map((panel) => ({ ...panel, frames: answers[panel.title].frames ?? [] }));
  const { shown, faults } = await browser.draw(answered);
  if (process.env.DASHBOARD_PICTURE) {
    await save(answered.slice(0, firstScreen(dashboard()).length), process.env.DASHBOARD_PICTURE);
  }
  print([...panels.map((panel) => [panel.title, present(panel, shown[panel.title])]), ['illegible', faults.join()]]);
}
await browser.close();
