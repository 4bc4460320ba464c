/** The contact page, upload links and sending limits. */
import { addressKey, getDomain } from '#domain/formats/address/address.ts';
import {
  type ContactMailbox,
  type ContactSettings,
  contactSetting,
} from '#domain/partners/contact/contact-settings.ts';
import { UPLOAD_LINK, type UploadLink, uploadLinkDecider } from '#domain/partners/contact/upload-link.ts';
import { CategoryProjection, evolve } from './folds.ts';
import type { Projection, RecordedEvent } from './recorded-event.ts';

interface SavedContact {
  readonly settings: ContactSettings;
  readonly wasEverEnabled: boolean;
  readonly links: ReadonlyMap<string, UploadLink>;
}

export class ContactProjection implements Projection<SavedContact> {
  readonly #links = new CategoryProjection(UPLOAD_LINK, uploadLinkDecider);
  settings: ContactSettings = contactSetting.initialState;
  /** Whether visitors have ever been able to send a message. */
  wasEverEnabled = false;

  apply(event: RecordedEvent): void {
    if (event.stream === contactSetting.stream) this.settings = evolve(contactSetting, this.settings, event);
    else this.#links.apply(event);
    this.wasEverEnabled ||= this.settings.uploadLinks || this.settings.mailboxes.length > 0;
  }

  save(): SavedContact {
    return { settings: this.settings, wasEverEnabled: this.wasEverEnabled, links: this.#links.byId };
  }

  restore({ settings, wasEverEnabled, links }: SavedContact): void {
    this.wasEverEnabled = wasEverEnabled;
    this.settings = settings;
    this.#links.restore(links);
  }

  /** By id, oldest first. */
  get links(): ReadonlyMap<string, UploadLink> {
    return this.#links.byId;
  }

  /** The ids of the links from or to an address. */
  listLinkIds(address: string): string[] {
    const key = addressKey(address);
    return [...this.links]
      .filter(([, { owner, issuedTo }]) => addressKey(owner) === key || addressKey(issuedTo) === key)
      .map(([id]) => id);
  }

  /** The mailboxes on a mail domain's contact page. */
  listMailboxes(domain: string): ContactMailbox[] {
    return this.settings.mailboxes.filter(({ address }) => getDomain(addressKey(address)) === domain);
  }
}
