/** Helps an operator to connect a mail server in the cloud: what to set there, and what became of a test mail. */
import type { CloudKind } from '#domain/mail/cloud/cloud-server.ts';
import type { GoogleStep } from '#domain/mail/cloud-setup/google-steps.ts';
import type { TestFinding, TestMail } from './test-message.ts';

export interface CloudGuide {
  readonly kind: CloudKind;
  /** Under which name the cloud reaches the gateway. */
  readonly gatewayHost: string;
  /** In the certificate that the gateway shows the cloud; null: it has none yet. */
  readonly certificateName: string | null;
  /** In the subject of mail that takes the new way before all other mail does. */
  readonly testWord: string;
  /** Exchange Online: the text that asks Microsoft to enable the connector; null: not yet, or not needed. */
  readonly supportRequest: string | null;
}

/** `connect` sets everything up in the cloud, `undo` takes it away. */
export const CLOUD_SCRIPTS = ['connect', 'undo'] as const;

export interface CloudScript {
  readonly fileName: string;
  readonly text: string;
}

export interface CloudGuideService {
  get(request: { name: string }): Promise<CloudGuide>;
  /** Where a cloud takes mail for this domain, as a rule. */
  usualHosts(request: { kind: CloudKind; domain: string }): Promise<{ host: string; relayHost: string }>;
  /** For Exchange Online. Has secret words in it. */
  script(request: { name: string; what: (typeof CLOUD_SCRIPTS)[number] }): Promise<CloudScript>;
  /** For Google Workspace. Has secret words in it. */
  googleSteps(request: { name: string }): Promise<readonly GoogleStep[]>;
  /** `address`: who wrote it (`out`), or to whom it was written (`in`). */
  find(request: { name: string; test: TestMail; address: string; sinceMs: number }): Promise<TestFinding>;
}
