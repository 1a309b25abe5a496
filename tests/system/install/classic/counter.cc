// SPDX-License-Identifier: BSD-3-Clause
// C++ includes the same header and needs no more: a class whose objects go in messages.
#include <cstdio>
#include <vector>
#include "pvm3.h"

class Series {
public:
    explicit Series(int length = 0) : values(length)
    {
        for (int i = 0; i < length; i++)
            values[i] = i + 1;
    }
    void pack()
    {
        int length = static_cast<int>(values.size());
        pvm_pkint(&length, 1, 1);
        pvm_pkdouble(values.data(), length, 1);
    }
    void unpack()
    {
        int length = 0;
        pvm_upkint(&length, 1, 1);
        values.resize(length);
        pvm_upkdouble(values.data(), length, 1);
    }
    double sum() const
    {
        double total = 0;
        for (double value : values)
            total += value;
        return total;
    }

private:
    std::vector<double> values;
};

int main()
{
    Series sent(100), got;
    pvm_initsend(PvmDataDefault);
    sent.pack();
    pvm_send(pvm_mytid(), 1);
    pvm_recv(-1, 1);
    got.unpack();
    std::printf("sum %g\n", got.sum());
    pvm_exit();
    return 0;
}
