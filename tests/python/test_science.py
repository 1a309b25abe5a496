# SPDX-License-Identifier: BSD-3-Clause
"""scikit-learn and emcee on three hosts that share no home and no /tmp, of which one dies.

builds/test_pythons.py runs this, with the oldest Python and both packages.
"""
import pytest

from helpers import need

pytestmark = pytest.mark.night

WITNESS = """
    import itertools, os, pvm
    calls = itertools.count(1)

    def note():
        if pvm.worker_index() is not None:
            assert os.path.exists("script.py") == ("node" not in pvm.me().host)
            print(pvm.me().host)
            if pvm.me().host == "node2" and next(calls) == 2:
                os.kill(os.getppid(), 9)
                os.kill(os.getpid(), 9)
"""
# `compute` gets the executor, or None for the serial result.
COMPARISON = """
    import numpy as np, pvm
    serial = compute(None)
    with pvm.Executor(3, hosts=["node1", "node2"]) as ex:
        while "node2" in [host.name for host in pvm.hosts()]:
            assert all(map(np.array_equal, compute(ex), serial))
"""
SEARCH = """
    import joblib, pvm.joblib, witness
    from sklearn import datasets, ensemble, model_selection
    X, y = datasets.make_classification(4000, 40, random_state=1)

    def score(model, X, y):
        witness.note()
        return model.score(X, y)

    def compute(ex):
        search = model_selection.GridSearchCV(
            ensemble.ExtraTreesClassifier(3, random_state=2), {"max_depth": range(1, 9)},
            scoring=score, cv=3, error_score="raise", n_jobs=-1 if ex else 1)
        with joblib.parallel_backend("pvm", executor=ex) if ex else joblib.parallel_backend("loky"):
            search.fit(X, y)
        return search.cv_results_["mean_test_score"], search.predict_proba(X)
"""
SAMPLING = """
    import emcee, witness

    def log_probability(point, centre):
        witness.note()
        return -((point - centre) ** 2).sum() / 2

    def compute(ex):
        random = np.random.RandomState(3)
        sampler = emcee.EnsembleSampler(16, 3, log_probability, args=[np.arange(3)], pool=ex)
        sampler.run_mcmc(emcee.State(random.randn(16, 3), random_state=random.get_state()), 50)
        return sampler.get_chain(), sampler.get_log_prob()
"""


@pytest.mark.parametrize("package", ["sklearn", "emcee"])
def test_the_serial_results_although_a_host_dies(box, package):
    need(package)
    box.need_own_folders()
    box.fake_nodes()
    box.write("witness.py", WITNESS)
    hosts = set(box.python((SEARCH if package == "sklearn" else SAMPLING) + COMPARISON).split())
    assert len(hosts) == 3
