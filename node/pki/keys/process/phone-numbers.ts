/** Seals external users' mobile numbers under their data keys. The additional data keeps other secrets from being opened here. */

import { addressKey } from '#domain/formats/address/address.ts';
import { phoneNumberStream } from '#domain/partners/sms/phone-record.ts';
import { fromRecordedSecret, toRecordedSecret } from '#domain/pki/keys/sealed-secret.ts';
import type { KeysPort, SecretEventRef } from '#node/pki/keys/port.ts';
import type { VaultKeys } from './vault-keys.ts';

/** A number is bound to its address, but not to one version of the stream. */
const phoneEventRef = (address: string): SecretEventRef => ({
  stream: phoneNumberStream(address),
  version: 0,
  kind: 'PhoneNumberSet',
});

export const createPhoneNumberOperations = (
  vaultKeys: VaultKeys,
): Pick<KeysPort, 'sealPhoneNumber' | 'openPhoneNumber'> => ({
  sealPhoneNumber: async ({ address, number }) =>
    toRecordedSecret(
      await vaultKeys.seal(
        `partner/${addressKey(address)}`,
        phoneEventRef(address),
        'password',
        Buffer.from(number),
      ),
    ),
  openPhoneNumber: async ({ address, secret }) =>
    (await vaultKeys.open(fromRecordedSecret(secret), phoneEventRef(address))).secret.toString(),
});
