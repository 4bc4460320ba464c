/**
 * What somebody has to see to about our own authorities before it is too late: a list that ends, one that lacks revocations
 * because the key is in a safe, an authority that ends.
 */

import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { ActiveAuthority, AuthoritiesProjection } from './authorities.ts';

const SAFE_NOTICE_MS = 30 * DAY_MS; // Somebody has to fetch the key from a safe.
const LIST_NOTICE_MS = 2 * DAY_MS; // Renewed four days before the end: then something is wrong.
const AUTHORITY_NOTICE_MS = 365 * DAY_MS; // Its certificates have been getting shorter for a year.

export interface AuthorityConcern {
  readonly code: 'authority-list-ending' | 'authority-list-incomplete' | 'authority-ending';
  readonly name: string;
  readonly untilMs: number;
}

export function authorityConcerns(
  authorities: Pick<AuthoritiesProjection, 'authorities'>,
  nowMs: number,
): AuthorityConcern[] {
  const all = [...authorities.authorities()].filter(({ facts }) => facts.notAfter > nowMs);
  const newest = new Set(new Map(all.map((one) => [one.facts.purpose, one])).values());
  return all.flatMap((one) => [
    ...listConcerns(one, nowMs),
    ...(newest.has(one) ? endConcerns(one, nowMs) : []),
  ]);
}

function listConcerns(
  { facts, crl, crlIsDue, keyIsAway }: ActiveAuthority,
  nowMs: number,
): AuthorityConcern[] {
  if (!crl) return [];
  const about = { name: facts.subject, untilMs: crl.nextUpdate };
  if (keyIsAway && crlIsDue) return [{ code: 'authority-list-incomplete', ...about }];
  const notice = keyIsAway ? SAFE_NOTICE_MS : LIST_NOTICE_MS;
  return crl.nextUpdate < nowMs + notice ? [{ code: 'authority-list-ending', ...about }] : [];
}

function endConcerns({ facts }: ActiveAuthority, nowMs: number): AuthorityConcern[] {
  if (facts.notAfter >= nowMs + AUTHORITY_NOTICE_MS) return [];
  return [{ code: 'authority-ending', name: facts.subject, untilMs: facts.notAfter }];
}
