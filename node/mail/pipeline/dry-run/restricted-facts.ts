/**
 * The facts of a dry run for an operator or a user of one organisation. Keys and mobile numbers are shared by all organisations,
 * so their existence would reveal the others' correspondents. They are withheld for addresses with which this
 * organisation has exchanged no mail.
 */
import { UNLISTED } from '#domain/policy/facts.ts';
import { reason } from '#domain/policy/reasons.ts';
import type { FactsResponse, RecipientKeys } from '#node/mail/pipeline/contracts/facts.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** Whether the organisation's message tracking has a message from or to the address. */
export type CorrespondenceCheck = (organisation: string, address: string) => Promise<boolean>;

export async function restrictFacts(
  { users }: Pick<ReadModels, 'users'>,
  facts: FactsResponse,
  organisation: string,
  hasCorrespondedWith: CorrespondenceCheck,
): Promise<FactsResponse> {
  const restrict = async (recipient: RecipientKeys): Promise<RecipientKeys> => {
    const owner = users.findOrganisation(recipient.address);
    if (owner === organisation) return recipient;
    // On incoming mail, a rule can name another organisation's user, whose facts are then those of an internal one.
    if (recipient.isInternal) return withoutKeys({ ...recipient, enrolled: false, user: UNLISTED });
    return (await hasCorrespondedWith(organisation, recipient.address)) ? recipient : withoutKeys(recipient);
  };
  return { ...facts, recipients: await Promise.all(facts.recipients.map(restrict)) };
}

/** Lists the fields to keep, so that a new one is withheld by default. */
function withoutKeys(recipient: RecipientKeys): RecipientKeys {
  const { address, ruleSet, language, isInternal, enrolled, user, pdf, webmail, sms } = recipient;
  const isListed = Object.keys(user.attributes).length > 0 || user.unknown !== undefined;
  return {
    address,
    ruleSet,
    language,
    isInternal,
    enrolled,
    user,
    pdf,
    webmail,
    isSenderInOtherOrganisation: recipient.isSenderInOtherOrganisation ?? false,
    comesBack: recipient.comesBack ?? false,
    certificate: null,
    noCertificateReason: reason('cause.noCertificate'),
    openPgpKey: null,
    noOpenPgpKeyReason: reason('cause.noKey'),
    capabilities: null,
    keySearch: '',
    decryptCertificates: [],
    decryptOpenPgp: [],
    sms: sms && (isListed ? sms : 'no-number'),
  };
}
