/** What is left of the ways to write to a partner whose profile names the only algorithms that may be used. */
import type { ProfileName } from '#domain/pki/partners/partner.ts';
import { keyStrength } from '#node/formats/crypto/cms/key-strength.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import type { Found } from './partner-choice.ts';

interface Ways {
  readonly certificate: Found;
  readonly openPgp: Found;
}

/** S/MIME alone, with an RSA key that is long enough. */
export function asDemanded({ certificate }: Ways, profile: ProfileName): Ways {
  const none = (why: string): Found => ({ found: null, why: `the profile ${profile} ${why}` });
  const openPgp = none('allows S/MIME only');
  if (!certificate.found) return { certificate, openPgp };
  const key = readCertificate(certificate.found).publicKey;
  const isRight = key?.asymmetricKeyType === 'rsa' && keyStrength(key).strength === 'fine';
  return { certificate: isRight ? certificate : none('needs a certificate with an RSA key'), openPgp };
}
