/**
 * Alice and the external user Bob, with RSA keys of two sizes, and `in.eml`, a message that he has signed and encrypted
 * for her.
 */
import { writeFileSync } from 'node:fs';
import type { Gateway } from '../../support/gateway/run-gateway.ts';
import { importFile } from './bench-gateway.ts';
import { type MailAuthority, PKCS12_PASSWORD } from './mail-authority.ts';

const SIZES = [2048, 3072];
const BODY = 'A line of an ordinary mail, with an end and some text in it.\n'.repeat(168); // 10 KB

export function makeSmimePeople(ca: MailAuthority): void {
  for (const bits of SIZES) {
    ca.person(`alice${bits}`, `alice${bits}@example.org`, bits);
    ca.person(`bob${bits}`, `bob${bits}@partner.example`, bits);
  }
  writeIncoming(ca);
}

export async function importSmimePeople(gateway: Gateway, ca: MailAuthority): Promise<void> {
  await importFile(gateway, ca.at('ca.pem'));
  for (const bits of SIZES) {
    await importFile(gateway, ca.at(`alice${bits}.p12`), PKCS12_PASSWORD);
    await importFile(gateway, ca.at(`bob${bits}.pem`));
  }
}

function writeIncoming(ca: MailAuthority): void {
  writeFileSync(ca.at('plain'), `Content-Type: text/plain\n\n${BODY}`);
  const sign =
    'cms -sign -in plain -signer bob2048.pem -inkey bob2048.key -certfile ca.pem -md sha256 -out signed';
  ca.run(...sign.split(' '));
  const encrypt =
    'cms -encrypt -aes256 -in signed -from bob2048@partner.example -to alice2048@example.org -subject bench -out in.eml alice2048.pem';
  ca.run(...encrypt.split(' '));
}
