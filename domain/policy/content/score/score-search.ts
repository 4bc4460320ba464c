/**
 * Scores one text of a message: the points of its best passage (docs/development/adr/0023-scored-content-rules.md). Part of
 * score version 1, and frozen like it.
 */
import {
  PERSON_SIGNS,
  type PersonSign,
  SCORE_MAX,
  type ScoreKey,
  type ScoreQuery,
  wordListKey,
} from '../content-query.ts';
import type { Term } from '../list-counter.ts';
import type { TextWindow } from '../text-windows.ts';
import type { Mark } from './marks.ts';
import { type FoundTerm, findSpan, type Hit, readTerms } from './term-reader.ts';
import { TermWeigher, type WeighedTerm } from './weigh-term.ts';
import { GROUPS, HEADING_CHARS_MAX, REACH, SIGN_WEIGHTS } from './weights.ts';

/** The line feeds that windows add before and after a text. */
const FRAME_CHARS = 2;

/** The state of a score after the texts of a message so far. */
export interface MessageScore {
  /** The points, and the lists and signs that explain them. */
  counts: Partial<Record<ScoreKey, number>>;
  /** The sign that counts most for terms anywhere in the message. */
  distantSign: PersonSign | null;
  distantWeight: number;
  /** The points of the best passage that such a sign is applied to. */
  distantPoints: number;
}

export class ScoreSearch {
  readonly #except: ReadonlySet<string>;
  readonly #score: MessageScore;
  #hits: Hit[] = [];
  #signHits: Omit<Hit, 'list'>[] = [];
  #marks: Mark[] = [];
  #terms: FoundTerm[] = [];
  /** A term is weighed once the text has been read `GROUPS.reach` beyond it. */
  #weighedTo = 0;
  /** The different terms of the current passage. */
  #passage: WeighedTerm[] = [];

  /** Updates `score`. */
  constructor({ except }: ScoreQuery, score: MessageScore) {
    this.#except = new Set(except?.includes('group') ? [...except, 'condition'] : except);
    this.#score = score;
  }

  get isComplete(): boolean {
    return this.#score.counts.score === SCORE_MAX;
  }

  addTerm(hit: Hit): void {
    if (!this.isComplete) this.#hits.push(hit);
  }

  addSign(term: Term, position: number): void {
    if (!this.isComplete) this.#signHits.push({ term, position });
  }

  /** Call once the terms and signs of the window have been added. */
  read(window: TextWindow, allMarks: readonly Mark[]): void {
    const marks = this.#except.size === 0 ? allMarks : allMarks.filter(({ kind }) => !this.#except.has(kind));
    const { text, to, offset } = window;
    const listed = this.#signHits.map(({ term, position }): Mark => {
      const { start, end } = findSpan(window, term, position);
      return { kind: 'listed', start: start + offset, end: end + offset };
    });
    this.#marks = [...this.#marks, ...marks, ...listed].sort((a, b) => a.start - b.start);
    this.#terms = [...this.#terms, ...readTerms(window, this.#hits)];
    this.#hits = [];
    this.#signHits = [];
    const readyTo = to === text.length ? Infinity : to + offset - GROUPS.reach;
    this.#weighTerms(readyTo);
    this.#applyDistantSign(
      marks,
      offset + text.length <= HEADING_CHARS_MAX + FRAME_CHARS ? 'heading' : 'message',
    );
    this.#weighedTo = readyTo;
    this.#terms = this.#terms.filter(({ end }) => end > readyTo - GROUPS.reach);
    this.#marks = this.#marks.filter(({ end }) => end > readyTo - 2 * GROUPS.reach);
  }

  #weighTerms(readyTo: number): void {
    if (this.#terms.length === 0) return;
    const weigher = new TermWeigher(this.#marks, this.#terms, this.#except.has('none'));
    for (const term of this.#terms) {
      if (term.end > readyTo || this.isComplete) return;
      if (term.end > this.#weighedTo) this.#addToPassage(weigher.weigh(term));
    }
  }

  /** A term that is repeated counts once, where it has the most points. */
  #addToPassage(added: WeighedTerm): void {
    const passage = this.#passage.filter(({ term }) => term.end >= added.term.end - REACH.passage);
    const repeated = passage.find(({ term }) => term.hash === added.term.hash);
    const isBetter = !repeated || added.points >= repeated.points;
    this.#passage = isBetter ? [...passage.filter((other) => other !== repeated), added] : passage;
    this.#score.distantPoints = Math.max(this.#score.distantPoints, sum(this.#passage, 'distantPoints'));
    const points = sum(this.#passage, 'points');
    if (points > (this.#score.counts.score ?? 0)) this.#score.counts = explain(points, this.#passage);
  }

  #applyDistantSign(marks: readonly Mark[], distance: 'heading' | 'message'): void {
    const score = this.#score;
    const kinds = new Set(marks.map(({ kind }) => kind));
    for (const sign of PERSON_SIGNS) {
      if (!kinds.has(sign) || SIGN_WEIGHTS[sign][distance] <= score.distantWeight) continue;
      score.distantSign = sign;
      score.distantWeight = SIGN_WEIGHTS[sign][distance];
    }
    const points = Math.min(SCORE_MAX, Math.round((score.distantPoints * score.distantWeight) / 100));
    if (score.distantSign && points > (score.counts.score ?? 0))
      score.counts = { ...score.counts, score: points, [`sign:${score.distantSign}`]: 1 };
  }
}

const sum = (passage: readonly WeighedTerm[], key: 'points' | 'distantPoints'): number =>
  Math.min(SCORE_MAX, Math.round(passage.reduce((total, term) => total + term[key], 0)));

function explain(points: number, passage: readonly WeighedTerm[]): MessageScore['counts'] {
  const counts: MessageScore['counts'] = { score: points };
  for (const { term, sign } of passage) {
    counts[wordListKey(term.list)] = (counts[wordListKey(term.list)] ?? 0) + 1;
    if (sign) counts[`sign:${sign}`] = 1;
  }
  return counts;
}
