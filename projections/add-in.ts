/** The mail add-in's preview setting. */
import { addInPreviewSetting } from '#domain/admin/settings/log-settings.ts';
import { evolve } from './folds.ts';
import type { Projection, RecordedEvent } from './recorded-event.ts';

interface SavedAddIn {
  readonly isPreviewOn: boolean;
  readonly changedAtMs: number;
}

export class AddInProjection implements Projection<SavedAddIn> {
  isPreviewOn = addInPreviewSetting.initialState;
  /** When the setting was last changed, or 0. */
  changedAtMs = 0;

  apply(event: RecordedEvent): void {
    if (event.stream !== addInPreviewSetting.stream) return;
    this.isPreviewOn = evolve(addInPreviewSetting, this.isPreviewOn, event);
    this.changedAtMs = event.atMs;
  }

  save(): SavedAddIn {
    return { isPreviewOn: this.isPreviewOn, changedAtMs: this.changedAtMs };
  }

  restore({ isPreviewOn, changedAtMs }: SavedAddIn): void {
    this.isPreviewOn = isPreviewOn;
    this.changedAtMs = changedAtMs;
  }
}
