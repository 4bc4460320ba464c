/** A history as projections see it: domain events that went through the storage format, with positions and versions. */
import { type ApprovalEvent, approvalDecider } from '#domain/admin/approvals/approval.ts';
import {
  APPROVAL_POLICY_STREAM,
  approvalPolicyDecider,
  type ConsentDemanded,
} from '#domain/admin/approvals/approval-policy.ts';
import { type OperatorEvent, operatorDecider } from '#domain/admin/operators/operator.ts';
import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import type { ClusterEvent } from '#domain/cluster/cluster-messages.ts';
import { UPGRADE_STREAM, type UpgradeEvent, upgradeDecider } from '#domain/cluster/upgrade.ts';
import { encodeEvent, type Timed } from '#domain/kernel/decider.ts';
import {
  type CloudServerEvent,
  cloudServerDecider,
  cloudServerStream,
} from '#domain/mail/cloud/cloud-server.ts';
import {
  CONNECTION_POLICY_STREAM,
  type ConnectionPolicyEvent,
  connectionPolicyDecider,
} from '#domain/mail/connection-rules/connection-policy.ts';
import { type DeviceEvent, deviceDecider, deviceStream } from '#domain/mail/devices/device.ts';
import { type DkimEvent, dkimDecider, dkimStream } from '#domain/mail/dkim/dkim-keys.ts';
import { type MailChecks, mailChecksSetting } from '#domain/mail/dkim/mail-checks.ts';
import { type PdfAccessEvent, pdfAccessDecider } from '#domain/partners/pdf/pdf-access.ts';
import { type PdfInvitationEvent, pdfInvitationDecider } from '#domain/partners/pdf/pdf-invitation.ts';
import { type PdfPairEvent, pdfPairDecider } from '#domain/partners/pdf/pdf-pair.ts';
import { type PdfPolicy, pdfPolicySetting } from '#domain/partners/pdf/pdf-policy.ts';
import { type TemplateEvent, templateDecider } from '#domain/partners/pdf/template-record.ts';
import {
  type WebmailAccountEvent,
  webmailAccountDecider,
  webmailAccountStream,
} from '#domain/partners/webmail/webmail-account.ts';
import { type WebmailPolicy, webmailPolicySetting } from '#domain/partners/webmail/webmail-policy.ts';
import {
  type WebmailServerEvent,
  webmailServerDecider,
  webmailServerStream,
} from '#domain/partners/webmail/webmail-server.ts';
import { type AuthorityEvent, authorityDecider } from '#domain/pki/certificates/authority.ts';
import {
  type CertificateEvent,
  type CertificateFacts,
  certificateDecider,
} from '#domain/pki/certificates/certificate.ts';
import {
  EXTERNAL_ISSUERS_STREAM,
  type ExternalIssuerEvent,
  externalIssuersDecider,
} from '#domain/pki/certificates/external-issuers.ts';
import {
  type ExternalRequestEvent,
  externalRequestDecider,
  externalRequestStream,
} from '#domain/pki/certificates/external-request.ts';
import {
  TIME_STAMP_STREAM,
  type TimeStampEvent,
  timeStampDecider,
} from '#domain/pki/certificates/time-stamp-servers.ts';
import { type AnchorEvent, trustAnchorDecider } from '#domain/pki/certificates/trust-anchor.ts';
import { type KeyEvent, keyRecordDecider } from '#domain/pki/keys/key-record.ts';
import { type PartnerKeyEvent, partnerKeyDecider } from '#domain/pki/keys/partner-key.ts';
import { type KeyAssignmentEvent, keyAssignmentDecider } from '#domain/pki/partners/key-assignments.ts';
import { type PartnerEvent, partnerDecider } from '#domain/pki/partners/partner.ts';
import { type RuleSetEvent, ruleSetDecider, ruleSetStream } from '#domain/policy/rule-set-record.ts';
import { type DeputyEvent, deputyDecider, deputyStream } from '#domain/users/deputy.ts';
import { DIRECTORIES_STREAM, type DirectoriesEvent, directoriesDecider } from '#domain/users/directories.ts';
import { type MailDomainEvent, mailDomainDecider } from '#domain/users/mail-domain.ts';
import {
  type OrganisationEvent,
  organisationDecider,
  organisationStream,
} from '#domain/users/organisation.ts';
import { type PeopleListEvent, peopleListDecider, peopleListStream } from '#domain/users/people-list.ts';
import { type PersonEvent, personDecider } from '#domain/users/person.ts';
import type { RecordedEvent } from '#projections/recorded-event.ts';

/** An event of any stream, with an actor and a reason where a test needs them. */
export type Happening = { readonly actor?: string; readonly reason?: string; readonly atMs?: number } & (
  | { readonly certificate: string; readonly event: CertificateEvent }
  | { readonly anchor: string; readonly event: AnchorEvent }
  | { readonly authority: string; readonly event: AuthorityEvent }
  | { readonly key: string; readonly event: KeyEvent }
  | { readonly openpgp: string; readonly event: PartnerKeyEvent }
  | { readonly partner: string; readonly event: PartnerEvent }
  | { readonly reach: string; readonly event: KeyAssignmentEvent }
  | { readonly person: string; readonly event: PersonEvent }
  | { readonly peopleList: string; readonly event: PeopleListEvent }
  | { readonly domain: string; readonly event: MailDomainEvent }
  | { readonly operator: string; readonly event: OperatorEvent }
  | { readonly approval: string; readonly event: ApprovalEvent }
  | { readonly consent: true; readonly event: ConsentDemanded }
  | { readonly cluster: true; readonly event: ClusterEvent }
  | { readonly pdfPair: string; readonly event: PdfPairEvent }
  | { readonly pdfInvitation: string; readonly event: PdfInvitationEvent }
  | { readonly pdfAccess: string; readonly event: PdfAccessEvent }
  | { readonly pdfTemplate: string; readonly event: TemplateEvent }
  | { readonly event: Timed<{ type: 'PdfPolicySet'; policy: PdfPolicy }>; readonly pdfPolicy: true }
  | { readonly event: RuleSetEvent; readonly rules: true; readonly of?: string }
  | { readonly organisation: string; readonly event: OrganisationEvent }
  | { readonly absent: string; readonly event: DeputyEvent }
  | { readonly event: TimeStampEvent; readonly timeStamps: true }
  | { readonly event: DirectoriesEvent; readonly directories: true }
  | { readonly event: ExternalIssuerEvent; readonly issuers: true }
  | { readonly event: ExternalRequestEvent; readonly requestOf: string }
  | { readonly event: CloudServerEvent; readonly cloud: string }
  | { readonly event: DeviceEvent; readonly device: string }
  | { readonly event: ConnectionPolicyEvent; readonly door: true }
  | { readonly event: UpgradeEvent; readonly upgrade: true }
  | { readonly event: DkimEvent; readonly dkimOf: string }
  | { readonly event: WebmailAccountEvent; readonly webmailOf: string }
  | { readonly event: WebmailServerEvent; readonly webmailServer: string }
  | {
      readonly event: Timed<{ type: 'WebmailPolicySet'; policy: Partial<WebmailPolicy> }>;
      readonly webmailPolicy: true;
    }
  | { readonly event: Timed<{ type: 'MailChecksChosen' } & MailChecks>; readonly mailChecks: true }
);

function encoded(happening: Happening): { stream: string } & ReturnType<typeof encodeEvent> {
  if ('certificate' in happening)
    return {
      stream: `certificate/${happening.certificate}`,
      ...encodeEvent(certificateDecider, happening.event),
    };
  if ('anchor' in happening)
    return { stream: `anchor/${happening.anchor}`, ...encodeEvent(trustAnchorDecider, happening.event) };
  if ('authority' in happening)
    return { stream: `authority/${happening.authority}`, ...encodeEvent(authorityDecider, happening.event) };
  if ('key' in happening)
    return { stream: `key/${happening.key}`, ...encodeEvent(keyRecordDecider, happening.event) };
  if ('openpgp' in happening)
    return { stream: `openpgp/${happening.openpgp}`, ...encodeEvent(partnerKeyDecider, happening.event) };
  if ('reach' in happening)
    return { stream: `reach/${happening.reach}`, ...encodeEvent(keyAssignmentDecider, happening.event) };
  if ('upgrade' in happening)
    return { stream: UPGRADE_STREAM, ...encodeEvent(upgradeDecider, happening.event) };
  if ('door' in happening)
    return { stream: CONNECTION_POLICY_STREAM, ...encodeEvent(connectionPolicyDecider, happening.event) };
  if ('directories' in happening)
    return { stream: DIRECTORIES_STREAM, ...encodeEvent(directoriesDecider, happening.event) };
  if ('timeStamps' in happening)
    return { stream: TIME_STAMP_STREAM, ...encodeEvent(timeStampDecider, happening.event) };
  if ('dkimOf' in happening)
    return { stream: dkimStream(happening.dkimOf), ...encodeEvent(dkimDecider, happening.event) };
  if ('mailChecks' in happening)
    return { stream: mailChecksSetting.stream, ...encodeEvent(mailChecksSetting, happening.event) };
  if ('issuers' in happening)
    return { stream: EXTERNAL_ISSUERS_STREAM, ...encodeEvent(externalIssuersDecider, happening.event) };
  if ('requestOf' in happening) {
    const stream = externalRequestStream(happening.requestOf);
    return { stream, ...encodeEvent(externalRequestDecider, happening.event) };
  }
  if ('device' in happening)
    return { stream: deviceStream(happening.device), ...encodeEvent(deviceDecider, happening.event) };
  if ('cloud' in happening)
    return {
      stream: cloudServerStream(happening.cloud),
      ...encodeEvent(cloudServerDecider, happening.event),
    };
  if ('partner' in happening)
    return { stream: `partner/${happening.partner}`, ...encodeEvent(partnerDecider, happening.event) };
  if ('person' in happening)
    return { stream: `person/${happening.person}`, ...encodeEvent(personDecider, happening.event) };
  if ('peopleList' in happening)
    return {
      stream: peopleListStream(happening.peopleList),
      ...encodeEvent(peopleListDecider, happening.event),
    };
  if ('domain' in happening)
    return { stream: `mail-domain/${happening.domain}`, ...encodeEvent(mailDomainDecider, happening.event) };
  if ('operator' in happening)
    return { stream: `operator/${happening.operator}`, ...encodeEvent(operatorDecider, happening.event) };
  if ('approval' in happening)
    return { stream: `approval/${happening.approval}`, ...encodeEvent(approvalDecider, happening.event) };
  if ('consent' in happening)
    return { stream: APPROVAL_POLICY_STREAM, ...encodeEvent(approvalPolicyDecider, happening.event) };
  if ('cluster' in happening)
    return { stream: CLUSTER_STREAM, ...encodeEvent(clusterDecider, happening.event) };
  if ('pdfPair' in happening)
    return { stream: `pdf-pair/${happening.pdfPair}`, ...encodeEvent(pdfPairDecider, happening.event) };
  if ('pdfInvitation' in happening)
    return {
      stream: `pdf-invitation/${happening.pdfInvitation}`,
      ...encodeEvent(pdfInvitationDecider, happening.event),
    };
  if ('pdfAccess' in happening)
    return { stream: `pdf-access/${happening.pdfAccess}`, ...encodeEvent(pdfAccessDecider, happening.event) };
  if ('pdfTemplate' in happening)
    return {
      stream: `pdf-template/${happening.pdfTemplate}`,
      ...encodeEvent(templateDecider, happening.event),
    };
  if ('pdfPolicy' in happening)
    return { stream: pdfPolicySetting.stream, ...encodeEvent(pdfPolicySetting, happening.event) };
  if ('webmailOf' in happening) {
    const stream = webmailAccountStream(happening.webmailOf);
    return { stream, ...encodeEvent(webmailAccountDecider, happening.event) };
  }
  if ('webmailServer' in happening) {
    const stream = webmailServerStream(happening.webmailServer);
    return { stream, ...encodeEvent(webmailServerDecider, happening.event) };
  }
  if ('webmailPolicy' in happening)
    return { stream: webmailPolicySetting.stream, ...encodeEvent(webmailPolicySetting, happening.event) };
  if ('absent' in happening)
    return { stream: deputyStream(happening.absent), ...encodeEvent(deputyDecider, happening.event) };
  if ('organisation' in happening) {
    const stream = organisationStream(happening.organisation);
    return { stream, ...encodeEvent(organisationDecider, happening.event) };
  }
  return { stream: ruleSetStream(happening.of ?? null), ...encodeEvent(ruleSetDecider, happening.event) };
}

export function recorded(...happenings: readonly Happening[]): RecordedEvent[] {
  const versions = new Map<string, number>();
  return happenings.map((happening, index) => {
    const event = encoded(happening);
    const version = (versions.get(event.stream) ?? 0) + 1;
    versions.set(event.stream, version);
    const { actor = 'operator/anna', reason = '', atMs = happening.event.at } = happening;
    return { ...event, position: BigInt(index + 1), version, atMs, actor, reason };
  });
}

const certificateFacts = (sha256: string, change: Partial<CertificateFacts> = {}): CertificateFacts => ({
  sha256,
  der: 'MAA',
  addresses: ['bob@partner.example'],
  subject: 'CN=Bob',
  issuer: 'CN=CA',
  serial: '01',
  notBefore: 0,
  notAfter: 5_000,
  usages: ['sign', 'encrypt'],
  publicKeySha256: `key of ${sha256}`,
  keyId: null,
  ...change,
});

export const certificateArrives = (
  sha256: string,
  change: Partial<CertificateFacts> = {},
  origin: 'operator' | 'signed-mail' = 'signed-mail',
): Happening => ({
  certificate: sha256,
  event: { type: 'CertificateImported', origin, ...certificateFacts(sha256, change), at: 10 },
});
