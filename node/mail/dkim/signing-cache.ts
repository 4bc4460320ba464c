/** Caches the DKIM and ARC configuration in a worker. */

import { NO_CHECKS } from '#domain/mail/dkim/mail-checks.ts';
import type { MailSigning } from './signing-key.ts';

const CACHE_TTL_MS = 1000;
const NO_SIGNERS: MailSigning = { version: '', checks: NO_CHECKS, signers: {} };

/**
 * Caches the signing configuration for a second, so that it is not requested per message. `load` returns null if it is
 * unchanged.
 */
export function createSigningCache(
  load: (version: string) => Promise<MailSigning | null>,
): () => Promise<MailSigning> | MailSigning {
  let cached: MailSigning | null = null;
  let pending: Promise<MailSigning> | null = null;
  let freshUntilMs = 0;
  const refresh = async (): Promise<MailSigning> => {
    try {
      cached = (await load(cached?.version ?? '')) ?? cached ?? NO_SIGNERS;
      freshUntilMs = performance.now() + CACHE_TTL_MS;
      return cached;
    } finally {
      pending = null;
    }
  };
  return () => {
    if (cached && performance.now() < freshUntilMs) return cached;
    pending ??= refresh();
    return pending;
  };
}
