/** Names that the book under edit defines, for the fields of conditions that use them. */
import { createContext, useContext } from 'react';
import type { RuleBook } from '../../../api/types.ts';

const NamesOfBook = createContext<Pick<RuleBook, 'lists' | 'days'>>({});

export const NamesOfBookProvider = NamesOfBook.Provider;

export const useListNames = (): string[] =>
  Object.keys(useContext(NamesOfBook).lists ?? {}).map((name) => `list:${name}`);

export const useDayNames = (): string[] => Object.keys(useContext(NamesOfBook).days ?? {});
