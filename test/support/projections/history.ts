/** A history as projections see it: domain events that went through the storage format, with positions and versions. */
import { type ApprovalEvent, approvalDecider } from '#domain/admin/approvals/approval.ts';
import {
  APPROVAL_POLICY_STREAM,
  type ApprovalPolicyEvent,
  approvalPolicyDecider,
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
import {
  type CertificateDetails,
  type CertificateEvent,
  certificateDecider,
} from '#domain/pki/certificates/certificate.ts';
import { type CaEvent, caDecider } from '#domain/pki/certificates/certificate-authority.ts';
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
import { ISSUING_STREAM, type IssuingEvent, issuingDecider } from '#domain/pki/certificates/issuing.ts';
import {
  TIME_STAMP_STREAM,
  type TimeStampEvent,
  timeStampDecider,
} from '#domain/pki/certificates/time-stamp-servers.ts';
import { type AnchorEvent, trustAnchorDecider } from '#domain/pki/certificates/trust-anchor.ts';
import { type AcceptedKeyRisks, acceptedKeyRisksSetting } from '#domain/pki/keys/accepted-key-risks.ts';
import { type KeyEvent, keyRecordDecider } from '#domain/pki/keys/key-record.ts';
import { type PartnerKeyEvent, partnerKeyDecider } from '#domain/pki/keys/partner-key.ts';
import { type KeyAssignmentEvent, keyAssignmentDecider } from '#domain/pki/partners/key-assignments.ts';
import { type PartnerEvent, partnerDecider } from '#domain/pki/partners/partner.ts';
import { type RuleSetEvent, ruleSetDecider, ruleSetStream } from '#domain/policy/rules/rule-set-record.ts';
import { type DelegationEvent, delegationDecider, delegationStream } from '#domain/users/delegation.ts';
import { DIRECTORIES_STREAM, type DirectoriesEvent, directoriesDecider } from '#domain/users/directories.ts';
import { type MailDomainEvent, mailDomainDecider } from '#domain/users/mail-domain.ts';
import {
  type OrganisationEvent,
  organisationDecider,
  organisationStream,
} from '#domain/users/organisation.ts';
import { type UserEvent, userDecider } from '#domain/users/user.ts';
import { type UserListEvent, userListDecider, userListStream } from '#domain/users/user-list.ts';
import type { RecordedEvent } from '#projections/recorded-event.ts';

/** An event of any stream, with an actor and a reason where a test needs them. */
export type TestEvent = { readonly actor?: string; readonly reason?: string; readonly atMs?: number } & (
  | { readonly certificate: string; readonly event: CertificateEvent }
  | { readonly anchor: string; readonly event: AnchorEvent }
  | { readonly authority: string; readonly event: CaEvent }
  | { readonly key: string; readonly event: KeyEvent }
  | { readonly issuing: true; readonly event: IssuingEvent }
  | { readonly keyRisks: true; readonly event: Timed<{ type: 'AcceptedKeyRisksSet' } & AcceptedKeyRisks> }
  | { readonly openpgp: string; readonly event: PartnerKeyEvent }
  | { readonly partner: string; readonly event: PartnerEvent }
  | { readonly reach: string; readonly event: KeyAssignmentEvent }
  | { readonly person: string; readonly event: UserEvent }
  | { readonly peopleList: string; readonly event: UserListEvent }
  | { readonly domain: string; readonly event: MailDomainEvent }
  | { readonly operator: string; readonly event: OperatorEvent }
  | { readonly approval: string; readonly event: ApprovalEvent }
  | { readonly consent: true; readonly event: ApprovalPolicyEvent }
  | { readonly cluster: true; readonly event: ClusterEvent }
  | { readonly pdfPair: string; readonly event: PdfPairEvent }
  | { readonly pdfInvitation: string; readonly event: PdfInvitationEvent }
  | { readonly pdfAccess: string; readonly event: PdfAccessEvent }
  | { readonly pdfTemplate: string; readonly event: TemplateEvent }
  | { readonly event: Timed<{ type: 'PdfPolicySet'; policy: PdfPolicy }>; readonly pdfPolicy: true }
  | { readonly event: RuleSetEvent; readonly rules: true; readonly of?: string }
  | { readonly organisation: string; readonly event: OrganisationEvent }
  | { readonly absent: string; readonly event: DelegationEvent }
  | { readonly event: TimeStampEvent; readonly timeStamps: true }
  | { readonly event: DirectoriesEvent; readonly directories: true }
  | { readonly event: ExternalIssuerEvent; readonly issuers: true }
  | { readonly event: ExternalRequestEvent; readonly externalRequest: string }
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

function encodeTestEvent(testEvent: TestEvent): { stream: string } & ReturnType<typeof encodeEvent> {
  if ('certificate' in testEvent)
    return {
      stream: `certificate/${testEvent.certificate}`,
      ...encodeEvent(certificateDecider, testEvent.event),
    };
  if ('anchor' in testEvent)
    return { stream: `anchor/${testEvent.anchor}`, ...encodeEvent(trustAnchorDecider, testEvent.event) };
  if ('authority' in testEvent)
    return { stream: `authority/${testEvent.authority}`, ...encodeEvent(caDecider, testEvent.event) };
  if ('key' in testEvent)
    return { stream: `key/${testEvent.key}`, ...encodeEvent(keyRecordDecider, testEvent.event) };
  if ('issuing' in testEvent)
    return { stream: ISSUING_STREAM, ...encodeEvent(issuingDecider, testEvent.event) };
  if ('keyRisks' in testEvent)
    return {
      stream: acceptedKeyRisksSetting.stream,
      ...encodeEvent(acceptedKeyRisksSetting, testEvent.event),
    };
  if ('openpgp' in testEvent)
    return { stream: `openpgp/${testEvent.openpgp}`, ...encodeEvent(partnerKeyDecider, testEvent.event) };
  if ('reach' in testEvent)
    return { stream: `reach/${testEvent.reach}`, ...encodeEvent(keyAssignmentDecider, testEvent.event) };
  if ('upgrade' in testEvent)
    return { stream: UPGRADE_STREAM, ...encodeEvent(upgradeDecider, testEvent.event) };
  if ('door' in testEvent)
    return { stream: CONNECTION_POLICY_STREAM, ...encodeEvent(connectionPolicyDecider, testEvent.event) };
  if ('directories' in testEvent)
    return { stream: DIRECTORIES_STREAM, ...encodeEvent(directoriesDecider, testEvent.event) };
  if ('timeStamps' in testEvent)
    return { stream: TIME_STAMP_STREAM, ...encodeEvent(timeStampDecider, testEvent.event) };
  if ('dkimOf' in testEvent)
    return { stream: dkimStream(testEvent.dkimOf), ...encodeEvent(dkimDecider, testEvent.event) };
  if ('mailChecks' in testEvent)
    return { stream: mailChecksSetting.stream, ...encodeEvent(mailChecksSetting, testEvent.event) };
  if ('issuers' in testEvent)
    return { stream: EXTERNAL_ISSUERS_STREAM, ...encodeEvent(externalIssuersDecider, testEvent.event) };
  if ('externalRequest' in testEvent) {
    const stream = externalRequestStream(testEvent.externalRequest);
    return { stream, ...encodeEvent(externalRequestDecider, testEvent.event) };
  }
  if ('device' in testEvent)
    return { stream: deviceStream(testEvent.device), ...encodeEvent(deviceDecider, testEvent.event) };
  if ('cloud' in testEvent)
    return {
      stream: cloudServerStream(testEvent.cloud),
      ...encodeEvent(cloudServerDecider, testEvent.event),
    };
  if ('partner' in testEvent)
    return { stream: `partner/${testEvent.partner}`, ...encodeEvent(partnerDecider, testEvent.event) };
  if ('person' in testEvent)
    return { stream: `person/${testEvent.person}`, ...encodeEvent(userDecider, testEvent.event) };
  if ('peopleList' in testEvent)
    return {
      stream: userListStream(testEvent.peopleList),
      ...encodeEvent(userListDecider, testEvent.event),
    };
  if ('domain' in testEvent)
    return { stream: `mail-domain/${testEvent.domain}`, ...encodeEvent(mailDomainDecider, testEvent.event) };
  if ('operator' in testEvent)
    return { stream: `operator/${testEvent.operator}`, ...encodeEvent(operatorDecider, testEvent.event) };
  if ('approval' in testEvent)
    return { stream: `approval/${testEvent.approval}`, ...encodeEvent(approvalDecider, testEvent.event) };
  if ('consent' in testEvent)
    return { stream: APPROVAL_POLICY_STREAM, ...encodeEvent(approvalPolicyDecider, testEvent.event) };
  if ('cluster' in testEvent)
    return { stream: CLUSTER_STREAM, ...encodeEvent(clusterDecider, testEvent.event) };
  if ('pdfPair' in testEvent)
    return { stream: `pdf-pair/${testEvent.pdfPair}`, ...encodeEvent(pdfPairDecider, testEvent.event) };
  if ('pdfInvitation' in testEvent)
    return {
      stream: `pdf-invitation/${testEvent.pdfInvitation}`,
      ...encodeEvent(pdfInvitationDecider, testEvent.event),
    };
  if ('pdfAccess' in testEvent)
    return { stream: `pdf-access/${testEvent.pdfAccess}`, ...encodeEvent(pdfAccessDecider, testEvent.event) };
  if ('pdfTemplate' in testEvent)
    return {
      stream: `pdf-template/${testEvent.pdfTemplate}`,
      ...encodeEvent(templateDecider, testEvent.event),
    };
  if ('pdfPolicy' in testEvent)
    return { stream: pdfPolicySetting.stream, ...encodeEvent(pdfPolicySetting, testEvent.event) };
  if ('webmailOf' in testEvent) {
    const stream = webmailAccountStream(testEvent.webmailOf);
    return { stream, ...encodeEvent(webmailAccountDecider, testEvent.event) };
  }
  if ('webmailServer' in testEvent) {
    const stream = webmailServerStream(testEvent.webmailServer);
    return { stream, ...encodeEvent(webmailServerDecider, testEvent.event) };
  }
  if ('webmailPolicy' in testEvent)
    return { stream: webmailPolicySetting.stream, ...encodeEvent(webmailPolicySetting, testEvent.event) };
  if ('absent' in testEvent)
    return { stream: delegationStream(testEvent.absent), ...encodeEvent(delegationDecider, testEvent.event) };
  if ('organisation' in testEvent) {
    const stream = organisationStream(testEvent.organisation);
    return { stream, ...encodeEvent(organisationDecider, testEvent.event) };
  }
  return { stream: ruleSetStream(testEvent.of ?? null), ...encodeEvent(ruleSetDecider, testEvent.event) };
}

export function recordEvents(...testEvents: readonly TestEvent[]): RecordedEvent[] {
  const versions = new Map<string, number>();
  return testEvents.map((testEvent, index) => {
    const event = encodeTestEvent(testEvent);
    const version = (versions.get(event.stream) ?? 0) + 1;
    versions.set(event.stream, version);
    const { actor = 'operator/anna', reason = '', atMs = testEvent.event.at } = testEvent;
    return { ...event, position: BigInt(index + 1), version, atMs, actor, reason };
  });
}

const certificateFacts = (sha256: string, change: Partial<CertificateDetails> = {}): CertificateDetails => ({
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

export const certificateImported = (
  sha256: string,
  change: Partial<CertificateDetails> = {},
  origin: 'operator' | 'signed-mail' = 'signed-mail',
): TestEvent => ({
  certificate: sha256,
  event: { type: 'CertificateImported', origin, ...certificateFacts(sha256, change), at: 10 },
});
