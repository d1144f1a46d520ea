import { vi } from 'vitest';

// Grafana's packages need this function when they load, and jsdom does not have it.
Object.defineProperty(window, 'matchMedia', {
  value: () => ({ matches: false, addEventListener: vi.fn(), removeEventListener: vi.fn() }),
});
