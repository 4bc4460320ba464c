/** Decides whether the numbers of a column or list pass their check digit by design or by chance. */
import { THRESHOLD } from './detector-score.ts';

/** A valid number, with its score for each verdict on its series. */
export interface ScoredNumber {
  readonly value: string;
  readonly inValidSeries: number;
  readonly inInvalidSeries: number;
  /** Applies while its series is undecided, and to a number that is in no series. */
  readonly withoutSeries: number;
}

/**
 * A valid value adds 1 to the balance, and an invalid one takes 2. One random number in ten or eleven is valid, so about
 * one random series in 10,000 reaches `VALID_FROM`, however long it is.
 */
const INVALID_COST = 2;
const VALID_FROM = 4;
const INVALID_FROM = -7;
/** The balance is bounded, so that it can turn where another table begins. */
const BALANCE_MIN = -9;
const BALANCE_MAX = 8;
const GAP_CHARS_MAX = 4096;
const REMEMBERED_MAX = 32;

export class NumberSeries {
  readonly #onFound: (value: string) => void;
  #balance = 0;
  #position = 0;
  /** The numbers that wait for a verdict, so that the first rows are treated like the others. */
  readonly #pending: ScoredNumber[] = [];
  /** A repeated value, such as an order number on each line of the order, is no further evidence. */
  readonly #recentValid: string[] = [];
  #lastInvalid = '';

  constructor(onFound: (value: string) => void) {
    this.#onFound = onFound;
  }

  addValid(number: ScoredNumber, position: number): void {
    this.#moveTo(position);
    if (!this.#recentValid.includes(number.value)) {
      if (this.#recentValid.push(number.value) > REMEMBERED_MAX) this.#recentValid.shift();
      this.#balance = Math.min(BALANCE_MAX, this.#balance + 1);
    }
    this.#pending.push(number);
    if (this.#balance >= VALID_FROM || this.#pending.length > REMEMBERED_MAX) this.#settle();
  }

  addInvalid(value: string, position: number): void {
    this.#moveTo(position);
    if (value === this.#lastInvalid) return;
    this.#lastInvalid = value;
    this.#balance = Math.max(BALANCE_MIN, this.#balance - INVALID_COST);
    if (this.#balance <= INVALID_FROM) this.#settle();
  }

  end(): void {
    this.#settle();
    this.#balance = 0;
    this.#recentValid.length = 0;
  }

  #moveTo(position: number): void {
    if (position - this.#position > GAP_CHARS_MAX) this.end();
    this.#position = position;
  }

  #settle(): void {
    if (this.#pending.length === 0) return;
    for (const number of this.#pending) if (this.#score(number) >= THRESHOLD) this.#onFound(number.value);
    this.#pending.length = 0;
  }

  #score({ inValidSeries, inInvalidSeries, withoutSeries }: ScoredNumber): number {
    if (this.#balance >= VALID_FROM) return inValidSeries;
    return this.#balance <= INVALID_FROM ? inInvalidSeries : withoutSeries;
  }
}
