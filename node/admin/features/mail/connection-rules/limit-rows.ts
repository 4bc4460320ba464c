/** The receive limits in effect. A limit in the event log overrides the one in `sealgate.yaml`. */

import { type ReceiveLimits, receiveLimitsSchema } from '#domain/mail/connection-rules/receive-limits.ts';
import type { Settings } from '#node/platform/config/settings.ts';

export type LimitName = keyof ReceiveLimits;

export interface LimitRow {
  readonly name: LimitName;
  /** The effective value. */
  readonly value: number | string | ReceiveLimits['dns'] | null;
  readonly from: 'log' | 'settings';
  /** The value from `sealgate.yaml`, or the default if it is not set there. */
  readonly inSettings: number | string | null;
}

const LIMIT_NAMES = Object.keys(receiveLimitsSchema.shape) as readonly LimitName[];

/** The session log and the DNS checks cannot be set in `sealgate.yaml`. */
function getConfiguredLimit(receive: Settings['receive'], name: LimitName): LimitRow['inSettings'] {
  if (name === 'sessionLog') return 'none';
  return name === 'dns' ? null : receive[name];
}

/** The effective value of each limit and where it comes from. */
export function buildLimitRows(limits: ReceiveLimits, { receive }: Settings): LimitRow[] {
  return LIMIT_NAMES.map((name) => {
    const configured = getConfiguredLimit(receive, name);
    const override = limits[name];
    return {
      name,
      value: override ?? configured,
      from: override === undefined ? 'settings' : 'log',
      inSettings: configured,
    };
  });
}
