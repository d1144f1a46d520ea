import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import test from 'node:test';

// npm 11 can write a lock file that npm 10 refuses. For example, it leaves out vite's optional peer "yaml", which is why
// package.json names that package.
test('npm 10, which comes with Node.js 20 and 22, accepts the lock file', () => {
  const args = ['--yes', '--prefer-offline', 'npm@10.9.8', 'ci', '--dry-run', '--prefer-offline'];
  const { status, stderr } = spawnSync('npx', args, { encoding: 'utf8' });
  assert.equal(status, 0, stderr);
});
