/**
 * All read models of one process, fed together, so that every answer is of one log position.
 */

import { AlarmChannelsProjection } from './alarm-channels.ts';
import { ApiTokensProjection } from './api-tokens.ts';
import { ApprovalsProjection } from './approvals.ts';
import { AuthoritiesProjection } from './authorities.ts';
import { BackupsProjection } from './backups.ts';
import { CertificatesProjection } from './certificates.ts';
import { CheckpointStampsProjection } from './checkpoint-stamps.ts';
import { ClientCertificatesProjection } from './client-certificates.ts';
import { CloudServersProjection } from './cloud-servers.ts';
import { DeputiesProjection } from './deputies.ts';
import { DevicesProjection } from './devices.ts';
import { DirectoriesProjection } from './directories.ts';
import { DirectoryProjection } from './directory.ts';
import { DkimProjection } from './dkim.ts';
import { DoorProjection } from './door.ts';
import { ErasuresProjection } from './erasures.ts';
import { ExternalIssuingProjection } from './external-issuing.ts';
import { GatewaysProjection } from './gateways.ts';
import { KeySearchProjection } from './key-search.ts';
import { NoticesProjection } from './notices.ts';
import { OperatorsProjection } from './operators.ts';
import { OrganisationsProjection } from './organisations.ts';
import { OwnKeysProjection } from './own-keys.ts';
import { OwnRolesProjection } from './own-roles.ts';
import { PartnerKeysProjection } from './partner-keys.ts';
import { PartnersProjection } from './partners.ts';
import { PdfProjection } from './pdf.ts';
import { PeopleProjection } from './people.ts';
import { PolicyProjection } from './policy.ts';
import { ReachProjection } from './reach.ts';
import type { Projection, RecordedEvent } from './recorded-event.ts';
import { SignInProjection } from './sign-in.ts';
import { type TextStore, textsInMemory } from './text-store.ts';
import { TimeStampsProjection } from './time-stamps.ts';
import { UpgradeProjection } from './upgrade.ts';
import { WebmailProjection } from './webmail.ts';

/** Of what `save` gives: raised with every change of a projection's rows or of a state of domain/ that they hold. */
export const READ_MODELS_FORMAT = 33;

interface SavedModels {
  readonly position: bigint;
  /** In the order of the projections below. */
  readonly parts: readonly unknown[];
  /** Where the texts are that they name. */
  readonly texts: unknown;
}

export class ReadModels implements Projection<SavedModels> {
  readonly certificates: CertificatesProjection;
  readonly ownKeys = new OwnKeysProjection();
  readonly partnerKeys: PartnerKeysProjection;
  readonly people = new PeopleProjection();
  readonly authorities = new AuthoritiesProjection();
  readonly policy = new PolicyProjection();
  readonly operators = new OperatorsProjection();
  readonly ownRoles = new OwnRolesProjection();
  readonly signIn = new SignInProjection();
  readonly partners = new PartnersProjection();
  readonly reach = new ReachProjection();
  readonly gateways = new GatewaysProjection();
  readonly pdf = new PdfProjection();
  readonly approvals = new ApprovalsProjection();
  readonly apiTokens = new ApiTokensProjection();
  readonly keySearch = new KeySearchProjection();
  readonly timeStamps = new TimeStampsProjection();
  readonly backups = new BackupsProjection();
  readonly externalIssuing = new ExternalIssuingProjection();
  readonly organisations = new OrganisationsProjection();
  readonly directory = new DirectoryProjection();
  readonly directories = new DirectoriesProjection();
  readonly clientCertificates = new ClientCertificatesProjection();
  readonly erasures = new ErasuresProjection();
  readonly checkpointStamps = new CheckpointStampsProjection();
  readonly deputies = new DeputiesProjection();
  readonly notices = new NoticesProjection();
  readonly cloudServers = new CloudServersProjection();
  readonly devices = new DevicesProjection();
  readonly dkim = new DkimProjection();
  readonly door = new DoorProjection();
  readonly alarmChannels = new AlarmChannelsProjection();
  readonly webmail = new WebmailProjection();
  readonly upgrade = new UpgradeProjection();
  /** The last position that was applied; 0 before the first event. */
  position = 0n;

  readonly #all: readonly Projection[];
  readonly #texts: TextStore;

  /** `texts`: where whole certificates and keys of partners lie. */
  constructor(texts: TextStore = textsInMemory()) {
    this.#texts = texts;
    this.certificates = new CertificatesProjection(texts);
    this.partnerKeys = new PartnerKeysProjection(texts);
    this.#all = [
      this.certificates,
      this.ownKeys,
      this.partnerKeys,
      this.people,
      this.authorities,
      this.policy,
      this.operators,
      this.ownRoles,
      this.signIn,
      this.partners,
      this.gateways,
      this.pdf,
      this.reach,
      this.approvals,
      this.apiTokens,
      this.keySearch,
      this.timeStamps,
      this.backups,
      this.externalIssuing,
      this.organisations,
      this.directory,
      this.directories,
      this.clientCertificates,
      this.erasures,
      this.checkpointStamps,
      this.deputies,
      this.notices,
      this.cloudServers,
      this.devices,
      this.dkim,
      this.door,
      this.webmail,
      this.alarmChannels,
      this.upgrade,
    ];
  }

  /** Throws when events do not come one after the other: a fold with a hole would serve a wrong policy. */
  apply(event: RecordedEvent): void {
    if (event.position !== this.position + 1n) {
      throw new Error(`event ${event.position} after ${this.position}`);
    }
    for (const projection of this.#all) projection.apply(event);
    this.position = event.position;
  }

  save(): SavedModels {
    const parts = this.#all.map((projection) => projection.save());
    return { position: this.position, parts, texts: this.#texts.save() };
  }

  restore({ position, parts, texts }: SavedModels): void {
    this.#texts.restore(texts);
    for (const [index, projection] of this.#all.entries()) projection.restore(parts[index]);
    this.position = position;
  }
}
