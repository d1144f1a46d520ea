// Checks the result of "make plugin" in dist/ against the requirements of Grafana.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import test from 'node:test';

const read = (name) => readFileSync(name, 'utf8');
const plugin = JSON.parse(read('dist/plugin.json'));
const dashboard = JSON.parse(read('dist/dashboards/leaders.json'));
// One binary per platform.
const binaries = readdirSync('dist').filter((name) => name.startsWith('gpx_'));

test('plugin.json is complete', () => {
  assert.match(plugin.id, /^[0-9a-z]+-[0-9a-z]+-datasource$/);
  assert.equal(plugin.type, 'datasource');
  assert.equal(plugin.executable, 'gpx_leader');
  for (const name of ['backend', 'alerting', 'annotations', 'streaming', 'metrics', 'logs']) {
    assert.equal(plugin[name], true, name);
  }
  assert.equal(plugin.tracing, undefined, 'only for data sources that return traces');
  assert.equal(plugin.dependencies.grafanaDependency, '>=12.3.0');
  assert.match(plugin.info.version, /^\d+\.\d+\.\d+$/);
  assert.match(plugin.info.updated, /^\d{4}-\d\d-\d\d$/);
  assert.ok(plugin.info.description && plugin.info.author.name);
  assert.ok(plugin.info.keywords.length > 0 && plugin.info.links.length > 0);
  assert.equal(plugin.info.version, JSON.parse(read('package.json')).version);
  // The changelog has no version before the first tag.
  assert.equal(plugin.info.version, /^## (\d\S*)/m.exec(read('CHANGELOG.md'))?.[1] ?? '0.1.0');
});

test('all files exist', () => {
  for (const name of [plugin.info.logos.small, plugin.info.logos.large, ...plugin.includes.map(({ path }) => path)]) {
    assert.ok(existsSync(`dist/${name}`), name);
  }
  for (const name of ['README.md', 'CHANGELOG.md', 'LICENSE', 'module.js', 'module.js.map']) {
    assert.ok(statSync(`dist/${name}`).size > 100, name);
  }
  for (const name of readdirSync('dist/img')) {
    assert.match(name, /\.svg$/);
    assert.doesNotMatch(read(`dist/img/${name}`), /<script|href=|on\w+=/i);
  }
  assert.equal(read('LICENSE'), read('../LICENSE'));
});

test('the binaries are executable and match their platform', () => {
  assert.ok(binaries.length > 0);
  for (const name of binaries) {
    assert.equal(statSync(`dist/${name}`).mode & 0o777, 0o755, name);
    const machine = execFileSync('go', ['version', '-m', `dist/${name}`], { encoding: 'utf8' });
    const [, os, arch] = /^gpx_leader_([a-z]+)_([a-z0-9]+)$/.exec(name);
    assert.match(machine, new RegExp(`GOOS=${os}`));
    assert.match(machine, new RegExp(`GOARCH=${arch}`));
    assert.match(machine, /-trimpath=true/);
  }
});

test('each Go module of the binaries has its licence, and so has the bundled JavaScript', () => {
  const listed = [...read('dist/copyright').matchAll(/^Files: (.+)\/\*$/gm)].map(([, path]) => path);
  const programs = execFileSync('go', ['version', '-m', ...binaries], { cwd: 'dist', encoding: 'utf8' });
  const modules = [...programs.matchAll(/^\tdep\t(\S+)/gm)].map(([, path]) => path);
  assert.ok(modules.length > 0);
  for (const path of ['std', ...modules, 'node_modules/@grafana/plugin-ui']) {
    assert.ok(listed.includes(path), path);
  }
  assert.ok(!listed.includes('node_modules/react'), 'Grafana provides React');
});

test('the manifest contains the hash of each Go source', () => {
  const lines = read('dist/go_plugin_build_manifest').trim().split('\n');
  assert.ok(lines.length > 10);
  for (const line of lines) {
    const [hash, name] = line.split(':');
    assert.equal(createHash('sha256').update(readFileSync(name)).digest('hex'), hash, name);
  }
});

test('the module leaves the large packages to Grafana', () => {
  assert.ok(statSync('dist/module.js').size < 50_000);
});

test('the plugin does not access files or environment variables', () => {
  for (const folder of ['pkg/plugin', 'pkg/exporter']) {
    for (const name of readdirSync(folder).filter((file) => file.endsWith('.go') && !file.endsWith('_test.go'))) {
      const forbidden = /"(os|os\/exec|io\/ioutil|syscall\/js|unsafe|path\/filepath)"/;
      assert.doesNotMatch(read(`${folder}/${name}`), forbidden, name);
    }
  }
});

test('each panel has a description, a unit and the selected data source', () => {
  assert.ok(dashboard.uid && dashboard.schemaVersion >= 39 && dashboard.__inputs === undefined);
  const asked = new Set();
  for (const panel of dashboard.panels.flatMap((one) => one.panels ?? one)) {
    assert.ok(panel.description, panel.title);
    assert.ok(panel.fieldConfig.defaults.unit, panel.title);
    for (const { datasource, ...target } of panel.targets) {
      assert.equal(datasource.uid, '${datasource}');
      assert.ok(!asked.has(JSON.stringify(target)), `${panel.title} has the same query as another panel`);
      asked.add(JSON.stringify(target));
    }
  }
  assert.equal(dashboard.templating.list[0].query, plugin.id);
  for (const { datasource } of [...dashboard.annotations.list, ...dashboard.templating.list.slice(1)]) {
    assert.equal(datasource.uid, '${datasource}');
  }
});

test('the zip file contains dist/ in a folder with the plugin ID', () => {
  const bytes = readFileSync(`${plugin.id}.zip`);
  for (const name of ['plugin.json', 'module.js', 'img/logo.svg', 'LICENSE', 'copyright', ...binaries]) {
    assert.ok(bytes.includes(`${plugin.id}/${name}`), name);
  }
});
