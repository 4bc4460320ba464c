/** An external mail server that signs with DKIM, for any domain. */
import { generateKeyPairSync } from 'node:crypto';
import { dkimSign } from 'mailauth';

const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 1024 }); // Fits in one TXT string.

/** The TXT record of `s._domainkey.DOMAIN`. */
export const DKIM_RECORD = `v=DKIM1; p=${publicKey.export({ type: 'spki', format: 'der' }).toString('base64')}`;

export async function withDkim(
  mail: string,
  signingDomain: string,
  {
    headerList = 'From:To:Subject',
    ...more
  }: { headerList?: string; maxBodyLength?: number; canonicalization?: string } = {},
): Promise<string> {
  const key = {
    signingDomain,
    selector: 's',
    privateKey: privateKey.export({ type: 'pkcs8', format: 'pem' }),
  };
  const { signatures } = await dkimSign(mail, { headerList, signatureData: [{ ...key, ...more }] } as never);
  return signatures + mail;
}
