/** The user Alice and the external user Bob, with a pair of addresses for each RSA key size, and what OpenSSL does for them. */
import { readFileSync, writeFileSync } from 'node:fs';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { importFile } from './bench-gateway.ts';
import { type MailAuthority, PKCS12_PASSWORD } from './mail-authority.ts';
import { buildMessage, TEXT_ONLY_BYTES, textEntity, withCrLf } from './sample-messages.ts';

const SIZES = [2048, 3072];

export interface SmimePair {
  readonly user: string;
  readonly partner: string;
  /** Shell commands for Postfix's filter. */
  readonly encryptFilter: string;
  readonly decryptFilter: string;
  /** The entity, signed by the partner and encrypted for the user. */
  toUser(entity: string): string;
  /** Decrypts a message to the partner. Fails unless its signature is valid. */
  open(message: Buffer): string;
}

export function smimePair(ca: MailAuthority, bits: number): SmimePair {
  const user = `alice${bits}@example.org`;
  const partner = `bob${bits}@partner.example`;
  const alice = ca.pathTo(`alice${bits}`);
  const bob = ca.pathTo(`bob${bits}`);
  const sign = (by: string): string => `cms -sign -signer ${by}.pem -inkey ${by}.key -md sha256`;
  const decrypt = (by: string): string => `cms -decrypt -recip ${by}.pem -inkey ${by}.key`;
  const verify = `cms -verify -CAfile ${ca.pathTo('ca.pem')}`;
  function runPipeline(input: string | Buffer, first: string, second: string): string {
    writeFileSync(ca.pathTo('input'), input, 'latin1');
    ca.run(...`${first} -in input -out between`.split(' '));
    ca.run(...`${second} -in between -out output`.split(' '));
    return withCrLf(readFileSync(ca.pathTo('output'), 'latin1'));
  }
  const encrypt = (to: string): string => `cms -encrypt -aes256 -recip ${to}.pem`;
  return {
    user,
    partner,
    encryptFilter: `openssl ${sign(alice)} | openssl ${encrypt(bob)} -from ${user} -to ${partner} -subject bench`,
    decryptFilter: `openssl ${decrypt(alice)} | openssl ${verify}`,
    toUser: (entity) =>
      runPipeline(entity, `${sign(bob)} -certfile ca.pem`, encrypt(alice)).replace(
        'MIME-Version: 1.0\r\n',
        '',
      ),
    open: (message) => runPipeline(message, decrypt(bob), verify),
  };
}

export function createSmimeUsers(ca: MailAuthority, sizes = SIZES): void {
  for (const bits of sizes) {
    const { user, partner } = smimePair(ca, bits);
    ca.person(`alice${bits}`, user, bits);
    ca.person(`bob${bits}`, partner, bits);
  }
}

export async function importSmimeUsers(gateway: Gateway, ca: MailAuthority, sizes = SIZES): Promise<void> {
  await importFile(gateway, ca.pathTo('ca.pem'));
  for (const bits of sizes) {
    await importFile(gateway, ca.pathTo(`alice${bits}.p12`), PKCS12_PASSWORD);
    await importFile(gateway, ca.pathTo(`bob${bits}.pem`));
  }
}

/** A file for smtp-source, which adds the CR of each line: 10 KB that Bob has signed and encrypted with RSA-2048. */
export function incomingFile(ca: MailAuthority): string {
  const { user, partner, toUser } = smimePair(ca, 2048);
  const message = buildMessage(partner, [user], toUser(textEntity(TEXT_ONLY_BYTES)));
  writeFileSync(ca.pathTo('in.eml'), message.toString('latin1').replaceAll('\r', ''));
  return ca.pathTo('in.eml');
}
