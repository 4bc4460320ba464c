/** Generates keys for the users that a file import has enrolled. */

import { useEffect, useState } from 'react';
import { api } from '#ui/api/client.ts';
import { CERTIFICATE_QUERIES, USER_QUERIES } from '#ui/api/queries.ts';
import { invalidate } from '#ui/api/query-client.ts';
import type { FileImport } from '#ui/api/types.ts';

export const KEY_CHOICES = ['later', 'smime', 'openpgp', 'both'] as const;

export type KeyChoice = (typeof KEY_CHOICES)[number];

/** Why keys were not generated, by line. */
export type KeyErrors = Readonly<Record<number, unknown>>;

const ENROLLED_OUTCOMES: readonly FileImport['rows'][number]['seat'][] = [
  'added',
  'restored',
  'renamed',
  'present',
];

const TECHNOLOGIES = {
  later: [],
  smime: ['smime'],
  openpgp: ['openpgp'],
  both: ['smime', 'openpgp'],
} as const;

/** One call for each key, because generating thousands takes longer than a request may. Stops when the dialog closes. */
export function useKeyGeneration({ rows }: FileImport, keys: KeyChoice, reason: string) {
  const [state, setState] = useState({ done: 0, total: 0, errors: {} as KeyErrors });
  useEffect(() => {
    const users = keys === 'later' ? [] : rows.filter(({ seat }) => ENROLLED_OUTCOMES.includes(seat));
    const errors: Record<number, unknown> = {};
    let isStopped = false;
    async function generate(): Promise<void> {
      setState({ done: 0, total: users.length, errors });
      for (const [index, { address, line }] of users.entries()) {
        if (isStopped) break;
        for (const technology of TECHNOLOGIES[keys])
          await api.certificates.createKeys
            .mutate({ address, technology, reason })
            .catch((error: unknown) => {
              errors[line] = error;
            });
        setState({ done: index + 1, total: users.length, errors });
      }
      await invalidate(...USER_QUERIES, ...CERTIFICATE_QUERIES);
    }
    if (users.length > 0) void generate();
    return () => {
      isStopped = true;
    };
  }, [rows, keys, reason]);
  return state;
}
