/** Builds `faulty-module.c`, a shim between the gateway and SoftHSM, and configures its faults. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import type { SoftHsm } from './softhsm.ts';

export interface FaultyModule {
  readonly module: string;
  /** Lines as `faulty-module.c` defines them, such as `slow 500` or `gone 1`. With none, it behaves like SoftHSM. */
  setFaults(...faults: readonly string[]): void;
}

export function faultyModule(soft: SoftHsm): FaultyModule {
  const module = join(soft.folder, 'faulty.so');
  const headers = join(dirname(createRequire(import.meta.url).resolve('pkcs11js')), 'includes/pkcs11');
  const source = join(import.meta.dirname, 'faulty-module.c');
  const options = ['-shared', '-fPIC', '-w', '-Wl,-z,nodelete', '-I', headers]; // It acts when the process exits.
  execFileSync('cc', [...options, source, '-o', module, '-ldl']);
  const file = join(soft.folder, 'faults');
  Object.assign(process.env, { FAULTS: file, REAL_MODULE: soft.module });
  const setFaults: FaultyModule['setFaults'] = (...faults) => writeFileSync(file, `${faults.join('\n')}\n`);
  setFaults();
  return { module, setFaults };
}
