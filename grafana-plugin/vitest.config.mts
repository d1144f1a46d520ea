import { defineConfig } from 'vitest/config';

export default defineConfig({
  test: {
    environment: 'jsdom',
    setupFiles: ['src/test/setup.ts'],
    include: ['src/**/*.test.ts'],
    // Grafana's packages import files that Node.js cannot load.
    server: { deps: { inline: [/@grafana\//] } },
    testTimeout: 20_000,
    silent: 'passed-only',
    fileParallelism: false,
  },
});
