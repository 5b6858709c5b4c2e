import { fromAddress, toAddress } from './bytes.js';

/**
 * @param {string} key In bytes.
 * @returns {string} The address that opens the key.
 */
export const linkToKey = key => `#keys/${toAddress(key)}`;

/**
 * A key's address never has a plain question mark, so the two kinds of links cannot be confused.
 * @param {string} prefix In bytes.
 * @returns {string} The address that lists the keys with the prefix.
 */
export const linkToPrefix = prefix => `#keys/?prefix=${toAddress(prefix)}`;

/**
 * @param {string} rest What follows "#keys/" in an address.
 * @returns {string | null} The prefix, if the address is that of one.
 */
export const prefixOfLink = rest => rest.startsWith('?prefix=') ? fromAddress(rest.slice('?prefix='.length)) : null;

/**
 * @param {import('./history-filter.js').Filter} filter
 * @returns {string} The address that lists these changes.
 */
export const linkToHistory = filter => `#history/?${String(new URLSearchParams(filter)).replaceAll('%2F', '/')}`;
