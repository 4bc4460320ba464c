/** Names that the book under edit defines, for the fields of conditions that use them. */
import { createContext, useContext } from 'react';
import type { RuleSet } from '../../../api/types.ts';

const RuleSetNames = createContext<Pick<RuleSet, 'lists' | 'days'>>({});

export const RuleSetNamesProvider = RuleSetNames.Provider;

export const useListNames = (): string[] =>
  Object.keys(useContext(RuleSetNames).lists ?? {}).map((name) => `list:${name}`);

export const useDayNames = (): string[] => Object.keys(useContext(RuleSetNames).days ?? {});
