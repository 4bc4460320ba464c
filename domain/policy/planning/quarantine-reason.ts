/** The quarantine reason of a message that would have left with less protection than its floor. Pure. */

import type { FloorSource } from './floor.ts';

const PREFIX = 'below-floor-';

/** What demanded the protection. `unknown`: the recipient has no floor. */
export type ShortfallCause = FloorSource | 'unknown';

export const belowFloorReason = (cause: ShortfallCause): string => `${PREFIX}${cause}`;

export const isBelowFloor = (reason: string): boolean => reason.startsWith(PREFIX);
