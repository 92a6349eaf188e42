#include "agent/checks/budget.h"

#include "agent/base/file_limit.h"
#include "base/minmax.h"

enum { FILES_FOR_OTHERS = 128 };

static unsigned files_in_use; /* one count for the process, like the limit */

bool check_budget_allows(unsigned files) {
    const unsigned limit = file_limit();
    return files_in_use + files <= limit - min_u32(limit / 2, FILES_FOR_OTHERS);
}

void check_budget_take(unsigned files) {
    files_in_use += files;
}

void check_budget_return(unsigned files) {
    files_in_use -= files;
}
