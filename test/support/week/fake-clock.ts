/** A wall clock that a test moves forward, for the gateways that it starts. */
import { renameSync, writeFileSync } from 'node:fs';

export type FakeClock = ReturnType<typeof fakeClock>;

/** Applies to the processes that start before `end`. */
export function fakeClock(file: string) {
  const variables = {
    LD_PRELOAD: '/usr/$LIB/faketime/libfaketimeMT.so.1', // The dynamic linker expands $LIB.
    FAKETIME_TIMESTAMP_FILE: file,
    FAKETIME_NO_CACHE: '1',
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
    NO_FAKE_STAT: '1',
  };
  Object.assign(process.env, variables);
  let offsetS = Number.NEGATIVE_INFINITY;
  return {
    set(atMs: number): void {
      offsetS = Math.max(offsetS, Math.min(-1, Math.round((atMs - Date.now()) / 1000))); // Never backwards.
      writeFileSync(`${file}.new`, `${offsetS}`);
      renameSync(`${file}.new`, file);
    },
    end(): void {
      for (const name of Object.keys(variables)) delete process.env[name];
    },
  };
}
