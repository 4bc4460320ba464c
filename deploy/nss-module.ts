/** Reads the roots in NSS's libnssckbi.so, which is certdata.txt compiled into a PKCS #11 module. */
import { hash } from 'node:crypto';
import type { RootPurpose } from '#domain/pki/certificates/public-roots.ts';
import { type ListEntry, parseUtcTime } from '#node/admin/features/pki/public-roots/certdata.ts';
import { ensureAddon } from '#node/pki/hsm/addon.ts';

// From NSS's pkcs11n.h.
const NSS = 0xce534350;
const CKO_NSS_TRUST = NSS + 3;
const CKT_NSS_TRUSTED_DELEGATOR = NSS + 2;
const CKA_TRUST = NSS + 0x2000;
const CKA_CERT_SHA1_HASH = CKA_TRUST + 100;
const ATTRIBUTES = {
  tls: { trust: CKA_TRUST + 8, distrustAfter: NSS + 35 },
  smime: { trust: CKA_TRUST + 11, distrustAfter: NSS + 36 },
};
const OBJECTS_MAX = 10_000;

export async function readNssModule(path: string, purpose: RootPurpose): Promise<ListEntry[]> {
  ensureAddon();
  const { default: pkcs11 } = await import('pkcs11js');
  const module = new pkcs11.PKCS11();
  module.load(path);
  module.C_Initialize();
  const session = module.C_OpenSession(module.C_GetSlotList(true)[0]!, pkcs11.CKF_SERIAL_SESSION);
  const read = (object: Buffer, type: number): Buffer =>
    module.C_GetAttributeValue(session, object, [{ type }])[0]!.value;

  /** Without a date, the attribute is one zero byte or absent. */
  function readDistrustDate(certificate: Buffer, line: number): number | null {
    try {
      const date = read(certificate, ATTRIBUTES[purpose].distrustAfter);
      return date.length > 1 ? parseUtcTime(date, line) : null;
    } catch (error) {
      if ((error as Error).message === 'CKR_ATTRIBUTE_TYPE_INVALID') return null;
      throw error;
    }
  }

  module.C_FindObjectsInit(session, []);
  const objects = Map.groupBy(module.C_FindObjects(session, OBJECTS_MAX), (object) =>
    read(object, pkcs11.CKA_CLASS).readUInt32LE(),
  );
  const trusted = (objects.get(CKO_NSS_TRUST) ?? [])
    .filter((trust) => read(trust, ATTRIBUTES[purpose].trust).readUInt32LE() === CKT_NSS_TRUSTED_DELEGATOR)
    .map((trust) => read(trust, CKA_CERT_SHA1_HASH).toString('hex'));
  const entries = (objects.get(pkcs11.CKO_CERTIFICATE) ?? []).flatMap((certificate, line) => {
    const der = read(certificate, pkcs11.CKA_VALUE);
    if (!trusted.includes(hash('sha1', der))) return [];
    return [{ line, der, distrustAfter: readDistrustDate(certificate, line) }];
  });
  module.C_Finalize();
  return entries;
}
