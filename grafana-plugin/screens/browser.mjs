// Opens the page of browser/screen in Chromium. The page gets all its files from here, and reaches no network.
import { build } from 'esbuild';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { chromium } from 'playwright-core';

const root = fileURLToPath(new URL('..', import.meta.url));

/** firstScreen returns the panels that are visible without a click. */
export const firstScreen = ({ panels }) => panels.filter(({ type }) => type !== 'row');

export const allPanels = ({ panels }) => panels.flatMap((panel) => (panel.type === 'row' ? panel.panels : panel));

async function bundle() {
  const { outputFiles } = await build({
    entryPoints: [join(root, 'browser/screen/page.tsx')],
    outdir: '/',
    bundle: true,
    external: ['monaco-editor'], // no panel needs the code editor, which is large
    // @grafana/scenes imports files without their extension, and names of a newer router that variables do not need.
    alias: {
      '@grafana/schema/dist': inPackage('@grafana/schema/dist').path,
      'react-router-dom': inPackage('react-router-dom/index.js').path,
    },
    write: false,
    logLevel: 'error',
    define: { 'process.env.NODE_ENV': '"production"', 'process.env': '{}', global: 'window' },
  });
  return Object.fromEntries(outputFiles.map(({ path, text }) => [path, { body: text }]));
}

const variable = /\$\{[^}]+\}|\$[a-z]\w*/g;
const inPackage = (file) => ({ path: join(root, 'node_modules', file) });
const inter = (weight) => inPackage(`@fontsource/inter/files/inter-latin-${weight}-normal.woff2`);
const html = '<!doctype html><meta charset="utf-8"><link rel="stylesheet" href="page.css"><body><script src="page.js">';

/**
 * openBrowser starts Chromium, whose clock stands still at this time, in seconds. draw takes panels that have their
 * answers in the property frames. It returns what they show as shown, and the illegible texts as faults.
 *
 * open opens a dashboard at an address, and refresh refreshes it. The function source answers the queries of its
 * variables. Both return the dashboard with the variables replaced, and set address to what a reload would open.
 */
export async function openBrowser(time, theme = 'dark') {
  const executablePath = execFileSync('sh', ['-c', 'command -v chromium'], { encoding: 'utf8' }).trim();
  const args = ['--disable-lcd-text']; // letters with coloured edges make a picture larger
  const [browser, bundled] = await Promise.all([chromium.launch({ executablePath, args }), bundle()]);
  const page = await browser.newPage({ viewport: { width: 1366, height: 1000 }, locale: 'en-US' });
  const files = {
    ...bundled,
    '/': { body: `${html}</script>`, contentType: 'text/html' },
    '/public/fonts/inter/Inter-Regular.woff2': inter(400),
    '/public/fonts/inter/Inter-Medium.woff2': inter(500),
  };
  await page.route('**', (route) => {
    const { pathname } = new URL(route.request().url());
    const icon = /img\/icons\/.*/.exec(pathname);
    const file = icon ? inPackage(`@grafana/ui/dist/public/${icon[0]}`) : files[pathname];
    return file ? route.fulfill(file) : route.abort();
  });
  const errors = [];
  page.on('pageerror', (error) => errors.push(error));
  await page.clock.setFixedTime(1000 * time);
  await page.goto(`http://localhost/#${theme}`);
  let opened, offer;
  await page.exposeFunction('offer', (query, range) => offer(query, range));
  async function replaced(change, source) {
    offer = source;
    const names = [...new Set(opened.match(variable))];
    const { address, values } = await page.evaluate((given) => globalThis.variables(...given), [change, names]);
    const text = opened.replace(variable, (name) => JSON.stringify(values[name]).slice(1, -1));
    return { ...JSON.parse(text), address };
  }
  return {
    open(board, address, source) {
      opened = JSON.stringify(board);
      return replaced({ list: board.templating.list, time: board.time, address }, source);
    },
    refresh: (source) => replaced('refresh', source),
    async draw(panels) {
      const result = await page.evaluate((given) => globalThis.draw?.(given), panels);
      if (errors.length > 0) {
        throw errors.splice(0)[0];
      }
      return result;
    },
    async save(path) {
      await page.waitForFunction(() => !globalThis.document.querySelector('svg:empty')); // icons load later
      await page.locator('main').screenshot({ path });
    },
    close: () => browser.close(),
  };
}
