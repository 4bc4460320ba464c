/** The go-live state for the configuration check, so that it need not read the event log on every poll. */
import { CHECKLIST_STREAM, type ChecklistItem, checklistDecider } from '#domain/admin/setup/checklist.ts';
import { evolve, StateProjection } from './folds.ts';
import { type RecordedEvent, streamId } from './recorded-event.ts';

interface GoLive {
  readonly dismissed: readonly ChecklistItem[];
  readonly sampleDomains: readonly string[];
}

export class GoLiveProjection extends StateProjection<GoLive> {
  protected state: GoLive = { dismissed: checklistDecider.initialState, sampleDomains: [] };

  apply(event: RecordedEvent): void {
    const { dismissed, sampleDomains } = this.state;
    if (event.stream === CHECKLIST_STREAM)
      this.state = { dismissed: evolve(checklistDecider, dismissed, event), sampleDomains };
    const domain = streamId(event, 'mail-domain');
    if (domain === null) return;
    if (event.kind === 'MailDomainAdded' && event.actor === 'system')
      this.state = { dismissed, sampleDomains: [...sampleDomains, domain] };
    if (event.kind === 'MailDomainRemoved')
      this.state = { dismissed, sampleDomains: sampleDomains.filter((other) => other !== domain) };
  }

  /** The dismissed items of the go-live checklist. */
  get dismissed(): readonly ChecklistItem[] {
    return this.state.dismissed;
  }

  /** The mail domains that demo mode added, and that have not been removed since. */
  get sampleDomains(): readonly string[] {
    return this.state.sampleDomains;
  }
}
