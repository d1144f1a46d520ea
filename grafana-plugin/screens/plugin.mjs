// Serves pkg/plugin/screen_test.go. It prints the queries of the plugin's dashboard by panel. Then it reads one line of
// answers after the other, and prints what the panels show.
import { createInterface } from 'node:readline';

import { dashboard } from '../scripts/dashboard.mjs';
import { allPanels, openBrowser } from './browser.mjs';

const panels = allPanels(dashboard());
const browser = await openBrowser(Date.now() / 1000);
const print = (entries) => console.log(JSON.stringify(Object.fromEntries(entries)));

// present reduces a panel to what it says about the current state.
function present({ type, title }, shown) {
  if (type === 'state-timeline') {
    return Object.values(shown).map((bars) => bars.at(-1)).join();
  }
  const lock = (row) => [row.leads, row.verdict, row.unverified].filter((cell) => /^\w/.test(cell ?? '')).join(', ');
  const describe = (row) => (title === 'Jobs' ? `${row.name}: ${row.state}` : lock(row));
  return Array.isArray(shown) ? shown.map(describe).join() : shown;
}

print(panels.map(({ title, targets: [{ queryType, stat }] }) => [title, { queryType, stat }]));
for await (const line of createInterface({ input: process.stdin })) {
  const answers = JSON.parse(line);
  const answered = panels.map((panel) => ({ ...panel, frames: answers[panel.title].frames ?? [] }));
  const { shown } = await browser.draw(answered);
  print(panels.map((panel) => [panel.title, present(panel, shown[panel.title])]));
}
await browser.close();
