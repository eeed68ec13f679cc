/*
 * Shell completion for kvctl, derived from the table of verbs, their usage, and
 * the options in their help. Each output line is a word, a tab and a
 * description; or :files or :folders, which the shell lists.
 */
#include <ctype.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "common/base/failure_timeout.h"
#include "common/base/mem.h"
#include "kvctl/cluster/cluster.h"
#include "kvctl/connect/control.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/verbs.h"

/*
 * Bash takes ':' and '=' for the ends of words. So the line is split here, and
 * what bash has cut off is taken from the front of each answer.
 */
static const char bash[] =
    "_kvctl() {\n"
    "	local line=${COMP_LINE:0:COMP_POINT} words word offered i\n"
    "	read -ra words <<<\"$line\"\n"
    "	[[ $line != *[[:blank:]] ]] || words+=(\"\")\n"
    "	word=${words[-1]}\n"
    "	mapfile -t offered < <(\"$1\" completion words -- \\\n"
    "	    \"${words[@]:1}\" 2>/dev/null)\n"
    "	case ${offered[0]} in\n"
    "	:files | :folders)\n"
    "		compopt -o filenames\n"
    "		i=-f\n"
    "		[ \"${offered[0]}\" = :files ] || i=-d\n"
    "		[[ $word != -*=* ]] || word=${word#*=}\n"
    "		mapfile -t COMPREPLY < <(compgen \"$i\" -- \"$word\")\n"
    "		;;\n"
    "	*)\n"
    "		[[ $word == *[:=]* && $COMP_WORDBREAKS == *[:=]* ]] &&\n"
    "			word=${word%\"${word##*[:=]}\"} || word=\n"
    "		for i in \"${!offered[@]}\"; do\n"
    "			offered[i]=${offered[i]%%$'\\t'*}\n"
    "			COMPREPLY[i]=${offered[i]#\"$word\"}\n"
    "		done\n"
    "		;;\n"
    "	esac\n"
    "}\n"
    "complete -F _kvctl kvctl\n";

static const char zsh[] =
    "#compdef kvctl\n"
    "_kvctl() {\n"
    "	local -a offered\n"
    "	offered=(${(f)\"$($words[1] completion words -- \\\n"
    "	    \"${(@)words[2,CURRENT]}\" 2>/dev/null)\"})\n"
    "	case $offered[1] in\n"
    "	:files | :folders)\n"
    "		[[ $PREFIX != -*=* ]] || compset -P 1 '*='\n"
    "		[[ $offered[1] = :files ]] && _files || _files -/\n"
    "		;;\n"
    "	*)\n"
    "		offered=(\"${(@)offered//:/\\\\:}\")\n"
    "		offered=(\"${(@)offered/$'\\t'/:}\")\n"
    "		_describe kvctl offered\n"
    "		;;\n"
    "	esac\n"
    "}\n"
    "if [[ $funcstack[1] = _kvctl ]]; then\n"
    "	_kvctl \"$@\"\n"
    "else\n"
    "	compdef _kvctl kvctl\n"
    "fi\n";

static const char fish[] =
    "function __kvctl_offered\n"
    "	set -l words (commandline -opc)\n"
    "	set -l begun (commandline -ct)\n"
    "	set -l offered ($words[1] completion words -- $words[2..-1] \\\n"
    "	    \"$begun\" 2>/dev/null)\n"
    "	switch \"$offered[1]\"\n"
    "		case :files\n"
    "			__fish_complete_path \"$begun\"\n"
    "		case :folders\n"
    "			__fish_complete_directories \"$begun\"\n"
    "		case '*'\n"
    "			printf '%s\\n' $offered\n"
    "	end\n"
    "end\n"
    "complete -c kvctl -f -a '(__kvctl_offered)'\n";

static const struct {
	const char *shell;
	const char *text;
} scripts[] = {{"bash", bash}, {"zsh", zsh}, {"fish", fish}};

/* The longest acceptable delay after a keystroke. */
#define PATIENCE_MS failure_timeout(SILENCE_OF_WORKER, 1000)

struct line {
	struct kvctl node; /* the one that the line is about */
	const char **words; /* without options */
	size_t word_count;
	enum option open; /* whose value is being typed; COUNT: none's */
	const char *begun; /* the last word */
	size_t kept; /* bytes of it before what is completed: "--output=" */
};

/* Prints one candidate if it matches the typed prefix; up to a line's end. */
static void
offer(const struct line *line, struct slice word, const char *what)
{
	const char *begun = line->begun + line->kept;

	if (word.size < strlen(begun) ||
	    memcmp(word.data, begun, strlen(begun)) != 0)
		return;
	printf("%.*s%.*s%s%.*s\n", (int)line->kept, line->begun, (int)word.size,
	    (const char *)word.data, what[0] != '\0' ? "\t" : "",
	    (int)strcspn(what, "\n"), what);
}

/* "a member" of a list of objects with names, none of which is a sentence. */
static void
offer_names(const struct line *line, const json_t *list, const char *what)
{
	const json_t *each;
	size_t i;

	json_array_foreach(list, i, each)
	{
		const char *name = field_text(each, "name");

		if (name[strspn(name,
			"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
			"0123456789._-")] == '\0')
			offer(line, slice_of_string(name), what);
	}
}

static void
offer_workers(const struct line *line)
{
	json_t *answer = NULL;
	struct error unsaid;

	if (control_ask(&line->node, "worker list", &answer, &unsaid) ==
	    STATUS_OK)
		offer_names(
		    line, json_object_get(answer, "workers"), "a worker");
	json_decref(answer);
}

static void
offer_nodes(const struct line *line, const char *list, const char *what)
{
	struct error unsaid;
	json_t *status = cluster_ask_status(&line->node, &unsaid);

	offer_names(line, json_object_get(status, list), what);
	json_decref(status);
}

/*
 * Completes a placeholder from a usage or help text, such as "FILE" or
 * "quorum|lease". Lower-case words are literals.
 */
static void
offer_kind(const struct line *line, struct slice kind, const char *separators)
{
	const char *text = (const char *)kind.data;
	const char *end = text + kind.size;

	while (text < end) {
		struct slice word = slice_of(text, strcspn(text, separators));

		if (word.size > (size_t)(end - text))
			word.size = (size_t)(end - text);
		if (islower((unsigned char)*text) &&
		    !slice_equal(word, slice_of_string("or")))
			offer(line, word, "");
		else if (slice_equal(word, slice_of_string("FILE")))
			puts(":files");
		else if (slice_equal(word, slice_of_string("NEW_DIR")) ||
		    slice_equal(word, slice_of_string("DIR"))) {
			puts(":folders");
			return;
		}
		text += word.size;
		text += strspn(text, separators);
	}
}

static void
offer_value(const struct line *line, const struct verb *verb)
{
	const char *help = verb_option_help(verb, line->open);

	if (line->open == OPTION_OUTPUT)
		help = "text|json";
	else if (line->open == OPTION_CONSISTENCY)
		help = CONSISTENCY_WORDS;
	else
		offer_kind(line, slice_of(help, strcspn(help, " ,\n")), "|");
	if (islower((unsigned char)*help))
		offer_kind(line, slice_of_string(help), "|, ");
}

static void
offer_options(const struct line *line, const struct verb *verb)
{
	for (size_t i = 0; i < OPTION_COUNT; i++) {
		enum option option = (enum option)i;
		const char *help = verb_option_help(verb, option);

		if (!verb_has_option(verb, (enum option)i))
			continue;
		if (option_has_value(option))
			help += strcspn(help, " ,\n");
		offer(line, slice_of_string(option_name(option)),
		    help + strspn(help, " \n"));
	}
}

/* Offers the next word of a verb, after the words already typed. */
static void
offer_verbs(const struct line *line, const char *const *words, size_t count)
{
	const char *last = "";
	const struct verb *verb;

	for (size_t i = 0; (verb = verb_at(i)) != NULL; i++) {
		bool is_family = verb->words[1] != NULL;

		if (count == 1 && is_family &&
		    strcmp(verb->words[0], words[0]) == 0)
			offer(line, slice_of_string(verb->words[1]),
			    verb->summary);
		else if (count == 0 && strcmp(verb->words[0], last) != 0)
			offer(line, slice_of_string(verb->words[0]),
			    is_family ? "group of verbs" : verb->summary);
		last = verb->words[0];
	}
}

/* Offers the next argument of a verb, according to its usage. */
static void
offer_argument(const struct line *line, const struct verb *verb)
{
	const char *usage = verb->usage;
	struct slice kind;

	for (size_t i = 0; i < line->word_count; i++) {
		usage += strcspn(usage, " ");
		usage += strspn(usage, " ");
	}
	usage += strspn(usage, "[");
	kind = slice_of(usage, strcspn(usage, " ]"));
	if (verb->run == kvctl_help)
		offer_verbs(line, line->words + 1, line->word_count - 1);
	else if (verb->run == kvctl_worker_restart)
		offer_workers(line);
	else if (verb->run == kvctl_cluster_add)
		offer_nodes(line, "strangers", "waiting to join");
	else if (slice_equal(kind, slice_of_string("NODE")))
		offer_nodes(line, "members", "a member");
	else
		offer_kind(line, kind, "|");
}

/* Takes one word before the last; false if the next one is its value. */
static bool
take_word(struct line *line, const char *word, const char *next)
{
	const char *name = word + strspn(word, "-");
	size_t size = strcspn(name, "=");
	enum option option = option_find(name, size);

	if (word[0] != '-' || word[1] == '\0') {
		line->words[line->word_count++] = word;
		return true;
	}
	if (option == OPTION_COUNT || !option_has_value(option))
		return true;
	if (option == OPTION_DATA_DIR)
		line->node.data_dir =
		    name[size] == '=' ? name + size + 1 : next;
	line->open = name[size] == '=' ? OPTION_COUNT : option;
	return name[size] == '=';
}

static void
complete(const char *const *words, size_t count)
{
	struct line line = {.node = {.timeout_ms = PATIENCE_MS},
	    .words = mem_new((count + 1) * sizeof(char *)),
	    .open = OPTION_COUNT,
	    .begun = count > 0 ? words[count - 1] : ""};
	const char *value = strchr(line.begun, '=');
	const struct verb *verb;

	for (size_t i = 0; i + 1 < count; i++)
		if (!take_word(&line, words[i], words[i + 1]) &&
		    i + 2 < count) {
			line.open = OPTION_COUNT;
			i++;
		}
	verb = verb_find(line.words, line.word_count);
	if (line.open == OPTION_COUNT && line.begun[0] == '-' &&
	    value != NULL) {
		const char *name = line.begun + strspn(line.begun, "-");

		line.open = option_find(name, (size_t)(value - name));
		line.kept = (size_t)(value + 1 - line.begun);
	}
	if (verb == NULL)
		offer_verbs(&line, line.words, line.word_count);
	else if (line.open != OPTION_COUNT)
		offer_value(&line, verb);
	else if (line.begun[0] == '-')
		offer_options(&line, verb);
	else
		offer_argument(&line, verb);
	mem_free(line.words);
}

enum exit_code
kvctl_completion(const struct kvctl *kvctl)
{
	const char *script = NULL;

	if (strcmp(kvctl->words[0], "words") == 0) {
		complete(kvctl->words + 1, kvctl->word_count - 1);
		return EXIT_DONE;
	}
	for (size_t i = 0; i < sizeof(scripts) / sizeof(scripts[0]); i++)
		if (strcmp(scripts[i].shell, kvctl->words[0]) == 0)
			script = scripts[i].text;
	if (script == NULL || kvctl->word_count > 1)
		return kvctl_misuse(kvctl,
		    "no completion for %s; the supported shells are bash, zsh "
		    "and fish",
		    kvctl->words[kvctl->word_count - 1]);
	fputs(script, stdout);
	return EXIT_DONE;
}
