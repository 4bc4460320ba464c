/** The table that classifies the pictures of a PDF, on both sides of each limit. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  classifyPicture,
  type PictureKind,
  type PicturePlace,
} from '#node/formats/documents/pdf-picture-kinds.ts';

const place = (share: number, others: Partial<PicturePlace> = {}): PicturePlace => ({
  share,
  isBackground: false,
  isAtEdge: false,
  isSheet: false,
  characters: 0,
  textShare: 0,
  ...others,
});

interface Case {
  readonly place: PicturePlace;
  readonly isInReport?: true;
  /** Shares of print in ascending order, each with the kind that it gives. The last is also the kind of an undecoded picture. */
  readonly kinds: readonly (readonly [print: number, kind: PictureKind])[];
}

// biome-ignore format: a table
const CASES: Readonly<Record<string, Case>> = {
  'a background under a body of text': {
    place: place(1, { isBackground: true, characters: 2000, textShare: 0.3 }),
    kinds: [[0.014, 'figure'], [0.015, 'screenshot'], [0.09, 'screenshot'], [0.1, 'scan']],
  },
  'a background that covers its text': {
    place: place(1, { isBackground: true, characters: 2000 }),
    kinds: [[0.019, 'screenshot'], [0.02, 'scan']],
  },
  'a page-sized picture without text': {
    place: place(0.7),
    kinds: [[0, 'scan']],
  },
  'a page-sized picture with a title': {
    place: place(0.7, { characters: 12, textShare: 0.01 }),
    kinds: [[0.039, 'decoration'], [0.041, 'scan']],
  },
  'a picture that is almost page-sized': {
    place: place(0.69),
    kinds: [[0, 'figure'], [0.25, 'scan']],
  },
  'a sheet in a letter': {
    place: place(0.15, { isSheet: true }),
    kinds: [[0.019, 'figure'], [0.02, 'screenshot'], [0.049, 'screenshot'], [0.05, 'scan']],
  },
  'a sheet in a letter, under text': {
    place: place(0.3, { isSheet: true, characters: 900, textShare: 0.5 }),
    kinds: [[1, 'screenshot'], [Number.POSITIVE_INFINITY, 'scan']],
  },
  'a large picture in a letter': {
    place: place(0.15),
    kinds: [[0.019, 'figure'], [0.02, 'screenshot'], [0.24, 'screenshot'], [0.25, 'scan']],
  },
  'a small picture in a letter': {
    place: place(0.14, { isSheet: true }),
    kinds: [[0.1, 'figure'], [0.11, 'screenshot'], [1, 'screenshot']],
  },
  'a logo': {
    place: place(0.05, { isAtEdge: true }),
    kinds: [[1, 'figure']],
  },
  'a large picture at the edge': {
    place: place(0.15, { isAtEdge: true }),
    kinds: [[0.24, 'figure'], [0.25, 'scan']],
  },
  'a sheet in a report': {
    place: place(0.25, { isSheet: true }),
    isInReport: true,
    kinds: [[0.049, 'figure'], [0.05, 'scan']],
  },
  'a smaller sheet in a report': {
    place: place(0.24, { isSheet: true }),
    isInReport: true,
    kinds: [[0.24, 'figure'], [0.25, 'screenshot']],
  },
  'half a page in a report': {
    place: place(0.5),
    isInReport: true,
    kinds: [[0.24, 'figure'], [0.25, 'scan']],
  },
  'less than half a page in a report': {
    place: place(0.49),
    isInReport: true,
    kinds: [[0.24, 'figure'], [0.25, 'screenshot']],
  },
  'a small picture in a report': {
    place: place(0.03),
    isInReport: true,
    kinds: [[0.49, 'figure'], [0.51, 'screenshot']],
  },
  'a picture in a report that has no room for two lines': {
    place: place(0.014),
    isInReport: true,
    kinds: [[1, 'figure']],
  },
};

describe('the kind of a picture in a PDF', () => {
  for (const [name, { place, isInReport = false, kinds }] of Object.entries(CASES)) {
    it(`depends on the share of print in ${name}`, () => {
      for (const [print, kind] of kinds)
        assert.equal(classifyPicture(place, isInReport, { print, isBlank: false }), kind, `print: ${print}`);
    });

    it(`is the strictest possible for ${name} until it is decoded`, () =>
      assert.equal(classifyPicture(place, isInReport), kinds.at(-1)![1]));
  }

  it('is a decoration for a blank background, but not for another blank picture', () => {
    const blank = { print: 0, isBlank: true };
    const background = place(1, { isBackground: true, characters: 2000, textShare: 0.3 });
    assert.equal(classifyPicture(background, false, blank), 'decoration');
    assert.equal(classifyPicture(place(0.1), false, blank), 'figure');
  });
});
