/** Debian's Chromium as the second renderer, without the render process, sandboxed as far as this machine allows. */

import { printOnce } from '#node/formats/render/chromium.ts';
import type { PrintPages } from '#node/formats/render/port.ts';
import { detectConfinement } from '#node/platform/runtime/confinement.ts';

export const CHROMIUM = process.env.SEALGATE_TEST_CHROMIUM ?? '/usr/bin/chromium';
/** Allows for slow machines that run several tests at once. */
const BUDGET = { program: CHROMIUM, timeoutMs: 100_000, memoryMb: 4000 };

export function localBrowser(budget: Partial<typeof BUDGET> = {}): PrintPages {
  const confinement = detectConfinement();
  return (request) => printOnce(request, { ...BUDGET, ...budget }, confinement, { sandbox: false });
}
