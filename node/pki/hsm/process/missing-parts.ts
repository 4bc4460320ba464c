/** What the `hsm` process answers while it cannot load a module at all: each question is told what is missing, and what to do. */
import { existsSync } from 'node:fs';
import type { ZodType } from 'zod';
import { AddonError } from '#node/pki/hsm/addon.ts';
import { HsmError } from '#node/pki/hsm/hsm-error.ts';
import type { HsmConsolePort, HsmPort, HsmStatus } from '#node/pki/hsm/port.ts';
import { CONSOLE_REQUESTS, REQUESTS } from './requests.ts';

/** Null: nothing is. `needAddon` throws AddonError when `pkcs11js` cannot be used. */
export function missingPart(module: string, needAddon: () => void): string | null {
  try {
    needAddon();
  } catch (error) {
    if (error instanceof AddonError) return error.message;
    throw error;
  }
  return existsSync(module)
    ? null
    : `there is no ${module}: install the vendor's library, or correct hsm.module`;
}

export function withoutModule(missing: () => string, sessionsMax: number): HsmPort & HsmConsolePort {
  const refusing = <Method extends string>(requests: Readonly<Record<Method, ZodType>>) =>
    Object.fromEntries(
      Object.keys(requests).map((method) => [
        method,
        () => Promise.reject(new HsmError('unavailable', missing())),
      ]),
    ) as Record<Method, () => Promise<never>>;
  const status = async (): Promise<HsmStatus> => ({
    state: 'not-installed',
    missing: missing(),
    token: null,
    lacks: [],
    sessions: { inUse: 0, max: sessionsMax },
  });
  return { ...refusing(REQUESTS), ...refusing(CONSOLE_REQUESTS), status, state: async () => 'not-installed' };
}
