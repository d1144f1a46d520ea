// Builds the frontend in dist/: module.js, plugin.json, the logo, the dashboard and the documents. "make plugin" adds
// the binaries, and the licences of the code that they and module.js contain.
import { build } from 'esbuild';
import { cp, mkdir, readFile, rm, writeFile } from 'node:fs/promises';

import { dashboard } from './dashboard.mjs';

// Modules that Grafana provides.
const provided = ['react', 'rxjs', '@emotion/css', '@grafana/data', '@grafana/runtime', '@grafana/ui'];

const options = {
  entryPoints: ['src/module.ts'],
  outfile: 'dist/module.js',
  bundle: true,
  external: provided,
  alias: { 'react/jsx-runtime': './scripts/jsx-runtime.mjs' },
  format: 'cjs',
  platform: 'browser',
  target: 'es2022',
  jsx: 'transform',
  minify: true,
  sourcemap: 'linked',
  metafile: true,
};

// Grafana loads AMD modules. esbuild cannot write them, so this function wraps its output in a call of define.
async function bundle() {
  const { metafile } = await build({ ...options, write: false });
  const imports = Object.values(metafile.outputs).flatMap((output) => output.imports);
  const externalPaths = imports.filter(({ external }) => external).map(({ path }) => path);
  const needed = JSON.stringify([...new Set(externalPaths)].sort());
  await build({
    ...options,
    banner: {
      js:
        `define(${needed},function(){` +
        `var provided=arguments,names=${needed},module={exports:{}},exports=module.exports,` +
        `require=function(name){return provided[names.indexOf(name)]};`,
    },
    footer: { js: 'return module.exports});' },
  });
}

async function main() {
  await rm('dist', { recursive: true, force: true });
  await mkdir('dist/dashboards', { recursive: true });
  await bundle();
  const { version } = JSON.parse(await readFile('package.json', 'utf8'));
  // Use the time of the commit, so that the same commit always produces the same files.
  const time = new Date(Number(process.env.SOURCE_DATE_EPOCH ?? 0) * 1000).toISOString().slice(0, 10);
  const manifest = await readFile('src/plugin.json', 'utf8');
  await writeFile('dist/plugin.json', manifest.replace('%VERSION%', version).replace('%TODAY%', time));
  await writeFile('dist/dashboards/leaders.json', `${JSON.stringify(dashboard(), null, 2)}\n`);
  await cp('src/img', 'dist/img', { recursive: true });
  for (const name of ['README.md', 'CHANGELOG.md', 'LICENSE', 'dashboard.png', 'query-editor.png']) {
    await cp(name, `dist/${name}`);
  }
}

await main();
