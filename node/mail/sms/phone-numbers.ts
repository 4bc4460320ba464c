/** Finds an external user's mobile number. */

import { addressKey } from '#domain/formats/address/address.ts';
import {
  findNumberSource,
  findRecordFromOtherSenders,
  type NumberSource,
} from '#domain/partners/sms/number-source.ts';
import { allowsCountry } from '#domain/partners/sms/sms-settings.ts';
import type { UserFacts } from '#domain/policy/facts.ts';
import type { UserDirectory } from '#node/mail/directory/user-directory.ts';
import type { RecipientKeys } from '#node/mail/pipeline/contracts/facts.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { ReadModels } from '#projections/read-models.ts';

type Models = Pick<ReadModels, 'sms' | 'phoneNumbers'>;

export interface NumberPorts {
  readonly models: Models;
  readonly directory: UserDirectory;
  readonly keys: Pick<KeysPort, 'openPhoneNumber'>;
}

const resolveSource = ({ sms, phoneNumbers }: Models, address: string, user: UserFacts): NumberSource =>
  findNumberSource(sms.configuration.settings, phoneNumbers.getState(addressKey(address)), user);

/** What the rules need to know for a message from `sender`. Empty if there is no provider. */
export async function gatherSmsFacts(
  { models, keys }: Omit<NumberPorts, 'directory'>,
  sender: string | null,
  address: string,
  user: UserFacts,
): Promise<Pick<RecipientKeys, 'sms' | 'numberFromOtherSenders'>> {
  const { settings } = models.sms.configuration;
  if (!settings.provider) return {};
  const source = resolveSource(models, address, user);
  const secret = findRecordFromOtherSenders(source, sender)?.secret;
  // A number that cannot be decrypted matches none, and must not stop the recipient's mail.
  if (secret)
    return {
      sms: 'no-number',
      numberFromOtherSenders: await keys.openPhoneNumber({ address, secret }).catch(() => ''),
    };
  if (!('country' in source)) return { sms: source.kind };
  return { sms: allowsCountry(settings, source.country) ? 'possible' : 'country-not-allowed' };
}

/** Queries the directories if they may have the number. `number` is null if none is known. */
export async function lookUpNumber(
  { models, directory, keys }: NumberPorts,
  address: string,
): Promise<{ source: NumberSource; number: string | null }> {
  const isSetByOperator = models.phoneNumbers.getState(addressKey(address))?.givenBy === null;
  if (!isSetByOperator) await directory.prefetch([address]);
  const source = resolveSource(models, address, directory.getUserFacts(address));
  if (source.kind === 'record')
    return { source, number: await keys.openPhoneNumber({ address, secret: source.record.secret }) };
  return { source, number: source.kind === 'directory' ? source.number : null };
}
