/* SPDX-License-Identifier: BSD-3-Clause */
/* The capacity of made-up computers, under the variables of Slurm and of the makers of GPUs. */
#include "resources/capacity.h"

#include "tap.h"

#define WITH(...) ((const char *const[]){__VA_ARGS__, NULL})
#define GIB (UINT64_C(1) << 30)

static const struct overrides none = {-1, -1};
static const char *const bare[] = {NULL};
static struct hardware hardware;
static struct capacity capacity;

static void computer(enum gpu_maker maker, uint32_t gpu_count)
{
    hardware = (struct hardware){{0, 4, 1, 5, 2, 6, 3, 7}, 8, 8, UINT32_MAX, 16 * GIB, {0}};
    hardware.gpus = (struct gpu_list){.maker = maker, .count = gpu_count};
    for (unsigned i = 0; i < gpu_count; i++) {
        str_format(hardware.gpus.devices[i].address, GPU_NAME_BYTES, "0000:%u1:00.0", i);
        str_format(hardware.gpus.devices[i].uuid, GPU_NAME_BYTES, "GPU-%uabc-def", i);
    }
}

static const char *gpus(int32_t given, const char *const *environment)
{
    static char text[512];
    capacity_make(&capacity, &hardware, (struct overrides){-1, given}, environment);
    *text = '\0';
    for (size_t i = 0, length = 0; i < capacity.gpu_count; i++)
        length += str_format(text + length, sizeof(text) - length, "%s%s", i ? " " : "",
                             capacity.gpu_names[i]);
    return text;
}

static void processors(void)
{
    computer(GPU_UNKNOWN, 0);
    capacity_make(&capacity, &hardware, none, bare);
    OK(capacity.slots == 8 && capacity.real_count == 8 && capacity.cpus[1] == 4, "the affinity");
    capacity_make(&capacity, &hardware, (struct overrides){3, -1}, bare);
    OK(capacity.cpu_count == 3 && capacity.real_count == 3, "slots= takes the first");
    capacity_make(&capacity, &hardware, (struct overrides){4096, -1}, bare);
    OK(capacity.slots == 4096 && capacity.cpu_count == CPUS_MAX && capacity.real_count == 8 &&
           capacity.cpus[CPUS_MAX - 1] == 8,
       "or invents others");
    capacity_make(&capacity, &hardware, none, WITH("SLURM_CPUS_ON_NODE=2"));
    OK(capacity.slots == 2 && !capacity.real_count, "an unconfined Slurm job binds nothing");
    capacity_make(&capacity, &hardware, none, WITH("SLURM_CPUS_ON_NODE=8"));
    EQUAL(capacity.real_count, 8, "a confined one does");
    hardware.quota_count = 3;
    capacity_make(&capacity, &hardware, none, bare);
    OK(capacity.slots == 3 && !capacity.real_count, "a quota binds nothing");
    hardware = (struct hardware){.online_count = 6, .quota_count = UINT32_MAX};
    capacity_make(&capacity, &hardware, none, bare);
    OK(capacity.cpu_count == 6 && !capacity.real_count, "a system without affinity");
}

static void memory(void)
{
    computer(GPU_UNKNOWN, 0);
    capacity_make(&capacity, &hardware, none, WITH("SLURM_MEM_PER_NODE=2048"));
    EQUAL(capacity.memory_bytes, 2 * GIB, "--mem");
    capacity_make(&capacity, &hardware, none,
                  WITH("SLURM_MEM_PER_CPU=1024", "SLURM_CPUS_ON_NODE=3"));
    EQUAL(capacity.memory_bytes, 3 * GIB, "--mem-per-cpu");
    capacity_make(&capacity, &hardware, none, WITH("SLURM_MEM_PER_NODE=0"));
    EQUAL(capacity.memory_bytes, 16 * GIB, "--mem=0 is all");
}

static void nvidia(void)
{
    computer(GPU_NVIDIA, 4);
    SAME_TEXT(gpus(-1, bare), "0 1 2 3", "all");
    const uint64_t key = capacity.gpu_keys[2];
    SAME_TEXT(gpus(-1, WITH("CUDA_VISIBLE_DEVICES=GPU-2a,2,0")), "GPU-2a 0", "one device twice");
    EQUAL(capacity.gpu_keys[0], key, "has one key");
    SAME_TEXT(gpus(-1, WITH("CUDA_VISIBLE_DEVICES=0, 2,-1,1")), "0 2", "-1 ends a list");
    SAME_TEXT(gpus(-1, WITH("CUDA_VISIBLE_DEVICES=3,4,1")), "3", "so does a missing device");
    SAME_TEXT(gpus(-1, WITH("CUDA_VISIBLE_DEVICES=")), "", "an empty one hides all");
    SAME_TEXT(gpus(-1, WITH("CUDA_VISIBLE_DEVICES=MIG-a,MIG-GPU-0abc-def/1/0")),
              "MIG-a MIG-GPU-0abc-def/1/0", "MIG instances");
    SAME_TEXT(gpus(-1, WITH("ROCR_VISIBLE_DEVICES=1")), "0 1 2 3", "another maker's variable");
    SAME_TEXT(gpus(-1, WITH("SLURM_JOB_ID=7")), "", "a Slurm job without GPUs");
    SAME_TEXT(gpus(-1, WITH("SLURM_JOB_ID=7", "CUDA_VISIBLE_DEVICES=NoDevFiles")), "", "or so");
    SAME_TEXT(gpus(-1, WITH("SLURM_JOB_ID=7", "SLURM_GPUS_ON_NODE=2")), "0 1", "with some");
    SAME_TEXT(gpus(2, bare), "0 1", "gpus= takes the first");
    SAME_TEXT(gpus(0, bare), "", "or none");
    SAME_TEXT(gpus(3, WITH("CUDA_VISIBLE_DEVICES=3,1")), "3 1", "but none that are withheld");
}

static void amd_and_intel(void)
{
    computer(GPU_AMD, 4);
    SAME_TEXT(gpus(-1, WITH("ROCR_VISIBLE_DEVICES=3,GPU-1abc-def,0", "HIP_VISIBLE_DEVICES=1,0")),
              "GPU-1abc-def 3", "HIP counts within ROCR");
    SAME_TEXT(gpus(-1, WITH("ROCR_VISIBLE_DEVICES=2,3", "CUDA_VISIBLE_DEVICES=2,3")), "2 3",
              "unless Slurm has set both");
    SAME_TEXT(gpus(-1, WITH("GPU_DEVICE_ORDINAL=2")), "2", "OpenCL's variable alone");
    computer(GPU_INTEL, 2);
    SAME_TEXT(gpus(-1, WITH("ZE_AFFINITY_MASK=")), "0 1", "an empty mask hides nothing");
    SAME_TEXT(gpus(-1, WITH("ZE_AFFINITY_MASK=0.1,3")), "0.1 3", "tiles");
}

static void nothing_found(void)
{
    computer(GPU_UNKNOWN, 0);
    SAME_TEXT(gpus(-1, bare), "", "no GPUs");
    SAME_TEXT(gpus(3, bare), "0 1 2", "false ones");
    SAME_TEXT(gpus(-1, WITH("CUDA_VISIBLE_DEVICES=5,6")), "5 6", "a list is believed");
    SAME_TEXT(gpus(-1, WITH("ROCR_VISIBLE_DEVICES=5")), "5", "also AMD's");
    EQUAL(capacity.maker, GPU_AMD, "which tells the maker");
}

static void room(void)
{
    struct needs needs = {0};
    struct strbuf text = {0};
    computer(GPU_NVIDIA, 3);
    gpus(-1, bare);
    EQUAL(capacity_room(&capacity, &needs), UINT32_MAX, "no needs, no limit");
    OK(needs_set_gpus(&needs, 1.0 / 3) && capacity_room(&capacity, &needs) == 9, "thirds");
    OK(needs_set_gpus(&needs, 0.6) && capacity_room(&capacity, &needs) == 3, "a part is of one");
    OK(needs_set_gpus(&needs, 2) && capacity_room(&capacity, &needs) == 1, "pairs");
    OK(!needs_set_gpus(&needs, 1.5) && !needs_set_gpus(&needs, -1) && !needs_set_gpus(&needs, 65),
       "other numbers are refused");
    needs = (struct needs){2, GPU_PARTS / 2, 5 * GIB};
    EQUAL(capacity_room(&capacity, &needs), 3, "the scarcest resource counts");
    needs_describe(&needs, &text);
    strbuf_addf(&text, " of ");
    capacity_describe(&capacity, &needs, &text);
    SAME_TEXT(text.text, "2 processors, 0.5 GPUs and 5 GiB of 8 processors, 3 GPUs and 16 GiB",
              "in words");
    strbuf_fini(&text);
}

int main(void)
{
    TEST(processors);
    TEST(memory);
    TEST(nvidia);
    TEST(amd_and_intel);
    TEST(nothing_found);
    TEST(room);
    return tap_done();
}
