/*
 * script_key - where the store keeps the texts of scripts: in SYSTEM_DATABASE,
 * under this prefix and the SHA-1 of the text.
 */
#ifndef COMMON_COMMAND_SCRIPT_KEY_H
#define COMMON_COMMAND_SCRIPT_KEY_H

#define SCRIPT_KEY_PREFIX "script/"

/* The catalog of function libraries. Their code has the name appended. */
#define FUNCTION_CATALOG_KEY "function/"

#endif
