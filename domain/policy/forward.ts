/**
 * The same pass for somebody whom it forwards the mail to. Pure.
 *
 * An address of ours gets it as it lies here, behind the gateway. One outside gets it as the pass protects it, with keys of
 * its own; without an encryption it gets nothing that was opened here.
 */

import type { Action, Pass } from './actions.ts';
import type { MailFacts, RecipientFacts } from './facts.ts';
import { reason } from './reasons.ts';
import { addressesIn } from './referenced-addresses.ts';

export interface Forwarding {
  readonly address: string;
  readonly pass: Pass;
  readonly mail: MailFacts;
  readonly recipient: RecipientFacts;
}

const UNKNOWN = reason('cause.unknownAddress');
const NO_PASSWORD = reason('cause.forwardedNoPassword');

/** Whoever gets it by forwarding has no mailbox for its files. */
const isForAll = ({ do: word }: Action): boolean => word !== 'linkFiles';
const isNoProtection = ({ do: word }: Action): boolean => word !== 'sign' && word !== 'encrypt';

/** `organisation`: whose rules decide. An address of another one on this gateway is outside, also for mail from outside. */
export function forwardingsOf(
  pass: Pass,
  mail: MailFacts,
  { organisation, isPartlyEncrypted }: Pick<RecipientFacts, 'organisation' | 'isPartlyEncrypted'>,
  others: ReadonlyMap<string, RecipientFacts>,
): Forwarding[] {
  const action = pass.actions.find((one) => one.do === 'forward');
  // To the keys of people's own programs: that holds for whoever gets it in their place, too.
  const toClient =
    mail.zone === 'outside' || pass.actions.some((one) => one.do === 'encrypt' && one.to === 'client');
  return addressesIn(action?.to ?? []).map((address) => {
    const known = others.get(address);
    const recipient: RecipientFacts = {
      address,
      enrolled: false,
      ...known,
      isOurs: known?.isOurs === true && known.organisation === organisation,
      possible: { smime: false, openpgp: false, ...known?.possible, pdf: false, webmail: false },
      impossibleBecause: {
        ...{ smime: UNKNOWN, openpgp: UNKNOWN, ...known?.impossibleBecause },
        ...{ pdf: NO_PASSWORD, webmail: NO_PASSWORD },
      },
      hasPdfPassword: false,
    };
    const { deliverTo: _, ...rest } = pass;
    const all = pass.actions.filter(isForAll);
    const actions = recipient.isOurs && !toClient ? all.filter(isNoProtection) : all;
    const opens = pass.actions.some((one) => one.do === 'decrypt');
    return {
      address,
      pass: { ...rest, actions },
      mail: opens || isPartlyEncrypted ? { ...mail, isEncrypted: false } : mail,
      recipient,
    };
  });
}
