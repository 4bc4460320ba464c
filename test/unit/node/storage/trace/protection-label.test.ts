/** Protection labels as released versions have stored them in traces. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { classifyProtection, type ProtectionKind } from '#node/storage/trace/protection-label.ts';

const RELEASED: Record<ProtectionKind, readonly string[]> = {
  smime: ['smime encrypted', 'smime signed and encrypted'],
  openpgp: ['openpgp encrypted', 'openpgp signed and encrypted'],
  pdf: ['pdf', 'pdf, carrier signed with smime'],
  webmail: ['webmail'],
  tls: ['verified TLS', 'verified TLS, smime signed'],
  signed: ['smime signed', 'openpgp signed'],
  clear: ['clear'],
  untouched: ['untouched'],
};

for (const [kind, labels] of Object.entries(RELEASED))
  it(`recognises the labels for ${kind}`, () => {
    for (const label of labels) assert.equal(classifyProtection(label), kind, label);
  });
