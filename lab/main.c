/* The program `selkie-sim`, which `selkie sim` starts. */
#include "cli/completion.h"
#include "cli/other_program.h"
#include "cli/standard_streams.h"
#include "lab/options.h"
#include "lab/sim.h"

/* The positional arguments are scenario files. */
static int complete(int argc, char **argv) {
    struct completion completion;
    completion_init(&completion, &sim_settings, false, argc, argv);
    const int code = completion.place == COMPLETION_WORD ? COMPLETION_EXIT_FILES
                                                         : completion_offer_declared(&completion, &sim_settings);
    completion_free(&completion);
    return code;
}

int main(int argc, char **argv) {
    other_program_record_start(argv[0]);
    standard_streams_prepare();
    return standard_streams_finish(completion_is_requested(argc, argv) ? complete(argc, argv) : sim_main(argc, argv));
}
