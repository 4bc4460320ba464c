/** Times the stages of the pipeline for the message trace. */

/** The names under which traces store the stages. */
const STORED_NAMES = {
  parse: 'parse',
  classify: 'classify',
  decrypt: 'open',
  plan: 'plan',
  rewrite: 'stamp',
  protect: 'protect',
  enqueue: 'relay',
} as const;

export class StageTimer {
  readonly stages: { stage: string; us: number }[] = [];
  #lastMs = performance.now();

  mark(stage: keyof typeof STORED_NAMES): void {
    const nowMs = performance.now();
    this.stages.push({ stage: STORED_NAMES[stage], us: Math.round((nowMs - this.#lastMs) * 1000) });
    this.#lastMs = nowMs;
  }
}
