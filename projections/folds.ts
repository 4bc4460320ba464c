/** Generic projections: the state of one stream, or of every stream in a category, as its decider folds it. */
import { decodeEvent } from '#domain/kernel/decider.ts';
import { type Projection, type RecordedEvent, replaceMapContents, streamId } from './recorded-event.ts';

/** The part of a decider that a projection needs. */
export interface Fold<State> {
  readonly initialState: State;
  readonly schemas: Readonly<Record<string, number>>;
  evolve(state: State, event: { readonly type: string }): State;
}

/** Decodes a recorded event and applies it to the state of its stream. */
export function evolve<State>(fold: Fold<State>, state: NoInfer<State>, event: RecordedEvent): State {
  return fold.evolve(state, decodeEvent(fold, event));
}

/** A projection whose whole state is one value, which is saved and restored without copying. */
export abstract class StateProjection<State> implements Projection<State> {
  protected abstract state: State;

  abstract apply(event: RecordedEvent): void;

  save(): State {
    return this.state;
  }

  restore(saved: State): void {
    this.state = saved;
  }
}

/** The state of a single stream. */
export class StreamProjection<State> extends StateProjection<State> {
  protected state: State;
  readonly #stream: string;
  readonly #fold: Fold<State>;

  constructor(stream: string, fold: Fold<State>) {
    super();
    this.#stream = stream;
    this.#fold = fold;
    this.state = fold.initialState;
  }

  /** Returns whether the event belongs to this stream. */
  apply(event: RecordedEvent): boolean {
    if (event.stream !== this.#stream) return false;
    this.state = evolve(this.#fold, this.state, event);
    return true;
  }
}

/** A projection whose whole state is one map, in insertion order. */
export abstract class TableProjection<Row> implements Projection<ReadonlyMap<string, Row>> {
  protected readonly rows = new Map<string, Row>();

  abstract apply(event: RecordedEvent): void;

  save(): ReadonlyMap<string, Row> {
    return this.rows;
  }

  restore(saved: ReadonlyMap<string, Row>): void {
    replaceMapContents(this.rows, saved);
  }
}

/** The state of each stream named `category/id`, by id. A stream whose state is null has no row. */
export class CategoryProjection<State> extends TableProjection<NonNullable<State>> {
  /** Increases with every change, so that caches of derived data can be invalidated. */
  version = 0;
  readonly #category: string;
  readonly #fold: Fold<State>;

  constructor(category: string, fold: Fold<State>) {
    super();
    this.#category = category;
    this.#fold = fold;
  }

  /** Returns whether the event belongs to this category. */
  apply(event: RecordedEvent): boolean {
    const id = streamId(event, this.#category);
    if (id === null) return false;
    const state = evolve(this.#fold, this.getState(id), event);
    if (state === null || state === undefined) this.rows.delete(id);
    else this.rows.set(id, state);
    this.version += 1;
    return true;
  }

  override restore(saved: ReadonlyMap<string, NonNullable<State>>): void {
    super.restore(saved);
    this.version += 1;
  }

  /** The decider's initial state if the stream has no events. */
  getState(id: string): State {
    return this.rows.get(id) ?? this.#fold.initialState;
  }

  get byId(): ReadonlyMap<string, NonNullable<State>> {
    return this.rows;
  }
}
