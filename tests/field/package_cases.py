# SPDX-License-Identifier: BSD-3-Clause
"""The Python packages that test_packages.py uses in workers of PVM and of the standard pools."""
from typing import NamedTuple


class Case(NamedTuple):
    """|text| defines work(), which returns an object of the package. It may define share(pool,
    backend), which hands the pool, or joblib's backend of that name, to the package."""
    conda: str  # the first is its name
    kind: str  # the full name of that object's class begins so
    text: str
    shown: str = "value"  # an expression whose repr() has what matters of the object
    oracle: str = "concurrent.futures"  # the module with its ProcessPoolExecutor
    options: str = ""  # that the executor needs


CASES = [
    Case("numpy", "numpy", """
        import numpy as np
        def work():
            return np.ma.masked_less(np.linalg.eigvalsh(np.diag([3.0, 1, 2]) + 1), 2)
    """),
    Case("scipy", "scipy", """
        from scipy import optimize, sparse
        def work():
            return sparse.diags([1.0, -2, 1], [-1, 0, 1], (4, 4)).tocsr() ** 2
        def share(pool, backend):
            return optimize.differential_evolution(optimize.rosen, [(0, 2)] * 2, rng=1, maxiter=4,
                                                   updating="deferred", workers=pool.map).x
    """, "value.toarray()"),
    Case("pandas", "pandas", """
        import pandas as pd
        def work():
            days = pd.date_range("2020-03-28", periods=4, tz="Europe/Paris")
            frame = pd.DataFrame({"x": range(4), "kind": pd.Categorical(list("abab"))}, days)
            return frame.assign(total=frame.groupby("kind", observed=True).x.cumsum())
    """),
    Case("matplotlib-base", "matplotlib", """
        import io, zlib
        import matplotlib
        matplotlib.use("agg")
        import matplotlib.pyplot as plt
        def work():
            figure, axes = plt.subplots(figsize=(2, 2))
            axes.plot([1, 4, 9], label="squares")
            axes.legend()
            return figure
        def pixels(figure):
            figure.savefig(file := io.BytesIO(), format="raw")
            return zlib.crc32(file.getvalue())
    """, "pixels(value)"),
    Case("seaborn-base", "matplotlib", """
        import seaborn as sns
        def work():
            return sns.histplot([1, 2, 2, 3], bins=3).figure
    """, "[bar.get_height() for bar in value.axes[0].patches][-3:]"),
    Case("scikit-learn", "sklearn", """
        import joblib
        from sklearn import datasets, ensemble, model_selection
        X, y = datasets.make_classification(60, random_state=0)
        def work():
            return ensemble.RandomForestClassifier(5, random_state=0).fit(X, y)
        def share(pool, backend):
            with joblib.parallel_config(backend, n_jobs=2):
                return model_selection.cross_val_score(work(), X, y, cv=3)
    """, "value.predict_proba(X[:4])"),
    Case("scikit-image", "skimage", """
        import numpy as np
        from skimage import measure, transform
        def work():
            spots = measure.label(np.diag([1, 1, 0, 1]))
            return transform.AffineTransform(translation=measure.regionprops(spots)[0].centroid)
    """, "value.params"),
    Case("statsmodels", "statsmodels", """
        from statsmodels.formula.api import ols
        def work():
            return ols("y ~ x", {"x": [1, 2, 3, 4], "y": [2, 4, 7, 8]}).fit()
    """, "value.params"),
    Case("sympy", "sympy", """
        import sympy
        x = sympy.Symbol("x", positive=True)
        def work():
            return sympy.diff(sympy.Function("f")(x) * sympy.sqrt(x ** 2), x)
    """, "value, value.has(x)"),
    Case("mpmath", "mpmath", """
        import mpmath
        def work():
            with mpmath.workdps(40):
                return mpmath.zeta(3)
    """, "mpmath.nstr(value, 40)"),
    Case("networkx", "networkx", """
        import networkx as nx
        def work():
            return nx.minimum_spanning_tree(nx.gnm_random_graph(8, 14, seed=1))
    """, "value.edges"),
    Case("python-igraph", "igraph", """
        import igraph
        def work():
            return igraph.Graph.Famous("Petersen").spanning_tree()
    """, "value.get_edgelist()"),
    # As with loky, a function of the script travels by value, and so has no cache in a worker.
    Case("numba joblib", "numba", """
        import numba
        @numba.njit(cache=True)
        def total(count):
            return sum(range(count))
        def work():
            return numba.types.Array(numba.typeof(total(9)), total(3), "C")
    """, oracle="joblib.externals.loky"),
    Case("cython", "Cython", """
        import cython
        from Cython.Compiler import Main
        import pathlib, tempfile
        def work():
            with tempfile.TemporaryDirectory() as folder:
                (path := pathlib.Path(folder, "f.pyx")).write_text("def f(int x): return 2 * x")
                return Main.compile(str(path), language_level=3)
    """, "value.num_errors", options="copy_folder=True"),  # it lists the current directory
    Case("numexpr", "numpy", """
        import numexpr, numpy as np
        def work():
            a = np.arange(100_000.0)
            return numexpr.evaluate("2 * a + 1")[-3:]
    """),
    Case("jax", "jax", """
        import jax
        def work():
            return jax.jit(jax.grad(lambda x: (x ** 3).sum()))(jax.numpy.arange(3.0))
    """),
    Case("pytorch-cpu", "torch", """
        import torch
        def work():
            torch.manual_seed(0)
            layer = torch.nn.Linear(3, 1)
            layer(torch.ones(3)).backward()
            layer.weight.data -= layer.weight.grad
            return layer
    """, "value.state_dict()"),
    Case("lightgbm", "lightgbm", """
        import lightgbm, numpy as np
        X = np.arange(200.0).reshape(100, 2)
        def work():
            booster = lightgbm.Booster({"verbose": -1, "num_threads": 1},
                                       lightgbm.Dataset(X, X[:, 0] ** 2))
            booster.update()
            return booster
    """, "value.predict(X[::40])"),
    Case("astropy-base", "astropy", """
        from astropy import coordinates, table, units
        def work():
            place = coordinates.SkyCoord([10, 20] * units.deg, [41, 42] * units.deg).galactic
            return table.QTable({"l": place.l.round(6), "d": ([1, 2] * units.pc).to(units.lyr)})
    """),
    Case("xarray dask-core", "xarray", """
        import xarray as xr
        def work():
            return xr.DataArray([[1.0, 2], [3, 5]], {"x": [0, 1], "y": [5, 6]}).cumsum("x")
        def share(pool, backend):
            return work().chunk(1).mean("y").compute(scheduler=pool)
    """),
    Case("dask-core", "dask", """
        import dask.array as da, dask.bag
        def work():
            return da.arange(12, chunks=4) ** 2
        def share(pool, backend):
            return dask.compute(work().reshape(3, 4).std(0),
                                dask.bag.range(9, 3).map(abs).sum(), scheduler=pool)
    """, "value.compute(scheduler='sync')"),
    Case("joblib", "joblib", """
        import joblib, numpy as np, tempfile
        def work():
            with tempfile.TemporaryDirectory() as folder:
                squares = joblib.Memory(folder, verbose=0).cache(np.square)
                return joblib.memory.NotMemorizedResult(squares(np.arange(3)))
        def share(pool, backend):
            large = np.arange(300_000.0)
            return joblib.Parallel(2, backend)(joblib.delayed(np.sum)(large[n:]) for n in range(4))
    """, "value.get()"),
    Case("h5py", "h5py", """
        import h5py, tempfile
        def work():
            with tempfile.NamedTemporaryFile() as path, h5py.File(path.name, "w") as file:
                data = file.create_dataset("x", data=[1, 2, 3], compression="gzip")
                data.attrs["none"] = h5py.Empty(f"S{data[:].sum()}")
                return data.attrs["none"]
    """),
    Case("netcdf4", "cftime", """
        import netCDF4
        def work():
            with netCDF4.Dataset("a.nc", "w", diskless=True) as file:
                file.createDimension("t")
                (days := file.createVariable("t", "i4", "t"))[:] = [59]
                return netCDF4.num2date(days[0], "days since 2001-01-01", "360_day")
    """),
    Case("zarr", "zarr", """
        import zarr
        def work():
            array = zarr.create_array({}, shape=(4, 4), chunks=(2, 2), dtype="i4")
            array[1:3, 1:3] = 7
            return array
    """, "value[:]"),
    Case("pyarrow", "pyarrow", """
        import pyarrow as pa, pyarrow.parquet as parquet
        def work():
            table = pa.table({"kind": list("abab"), "x": [1.5, None, 3, 4]})
            parquet.write_table(table, file := pa.BufferOutputStream(), compression="zstd")
            table = parquet.read_table(pa.BufferReader(file.getvalue()))
            return table.group_by("kind").aggregate([("x", "sum")]).sort_by("kind")
    """, "value.to_pydict()"),
    Case("polars", "polars", """
        import polars as pl
        def work():
            return pl.LazyFrame({"k": list("aba"), "x": [1, 2, 3]}).group_by("k").sum().sort(
                "k").collect()
    """),
    Case("python-duckdb", "_duckdb", """
        import duckdb
        def work():
            total, = duckdb.connect().sql("select sum(range) from range(9)").fetchone()
            try:
                duckdb.connect().sql(f"select error('the total is {total}')").fetchall()
            except duckdb.Error as error:
                return error
    """),
    Case("sqlalchemy", "sqlalchemy", """
        import sqlalchemy as sa
        runs = sa.Table("runs", sa.MetaData(), sa.Column("x", sa.Integer))
        def work():
            with sa.create_engine("sqlite://").begin() as database:
                runs.create(database)
                database.execute(runs.insert(), [{"x": 1}, {"x": 5}])
                return database.execute(sa.select(sa.func.sum(runs.c.x).label("sum"))).one()
    """, "value._asdict()"),
    Case("pydantic", "pydantic", """
        import pydantic
        class Run(pydantic.BaseModel):
            rate: float
            source: pydantic.AnyUrl
        def work():
            return Run(rate="0.5", source="file:///data/../a.csv").source
    """),
    Case("pillow", "PIL", """
        from PIL import Image, ImageFilter
        def work():
            return Image.linear_gradient("L").filter(ImageFilter.BLUR).resize((3, 3))
    """, "value.tobytes()"),
    Case("shapely", "shapely", """
        import shapely
        def work():
            return shapely.box(0, 0, 2, 2) & shapely.Point(0, 0).buffer(1, quad_segs=2)
    """, "value.wkt"),
    Case("pyproj", "pyproj", """
        import pyproj
        def work():
            return pyproj.Transformer.from_crs(4326, 3857)
    """, "value.transform(48.1, 11.6)"),
    Case("biopython", "Bio", """
        import io
        from Bio import SeqIO
        def work():
            return SeqIO.read(io.StringIO(">gene\\nATGGCCTAA\\n"), "fasta").translate(id=True)
    """),
    Case("rdkit", "rdkit", """
        from rdkit import Chem
        def work():
            return Chem.AddHs(Chem.MolFromSmiles("CC(=O)O"))
    """, "Chem.MolToSmiles(value)"),
    Case("ase", "ase", """
        from ase import build
        from ase.calculators.emt import EMT
        def work():
            atoms = build.bulk("Cu")
            atoms.calc = EMT()
            atoms.info["energy"] = atoms.get_potential_energy()
            return atoms.copy()
    """, "value, value.info"),
    Case("pint", "pint", """
        import pint
        def work():
            return pint.Quantity(36, "km/h").to("m/s")
    """, "value + pint.Quantity(1, 'm/s')"),
    Case("uncertainties", "uncertainties", """
        from uncertainties import ufloat, umath
        def work():
            return umath.sin(ufloat(1, 0.1)) * ufloat(2, 0.2)
    """),
    Case("emcee", "emcee", """
        import emcee, numpy as np
        def density(x):
            return -x @ x
        def work(pool=None):
            np.random.seed(1)
            return emcee.EnsembleSampler(6, 2, density, pool=pool).run_mcmc(np.random.rand(6, 2), 5)
        def share(pool, backend):
            return work(pool).coords
    """, "value.coords"),
    Case("lmfit", "lmfit", """
        import lmfit, numpy as np
        def misfit(values):
            return np.array([values["a"] - 3, values["b"] - 5, 0.1])
        def work():
            return lmfit.minimize(misfit, lmfit.create_params(a=1, b={"expr": "a + 1"})).params
    """, "value.valuesdict()"),
    Case("nltk", "nltk", """
        import nltk
        def work():
            return nltk.FreqDist(map(nltk.PorterStemmer().stem, "runs running hosts".split()))
    """),
    Case("lxml", "lxml", """
        from lxml import etree, objectify
        def work():
            return objectify.fromstring("<run><job>1</job><job>2</job></run>").xpath("job[2]")[0]
    """, "etree.tostring(value)"),
    Case("openpyxl", "openpyxl", """
        import io, openpyxl
        def work():
            book = openpyxl.Workbook()
            book.active.append([1, "two"])
            book.save(file := io.BytesIO())
            return openpyxl.load_workbook(file)
    """, "list(value.active.values)"),
    Case("pyyaml", "yaml", """
        import yaml
        def work():
            return yaml.compose(yaml.safe_dump({"rates": [0.1, 0.2]}))
    """),
    Case("loguru", "loguru", """
        from loguru import logger
        def work():
            logger.remove()
            logger.add((lines := []).append, format="{level} {message}")
            logger.bind(step=1).warning("a rate of {}", 0.5)
            return lines[0].record["level"]
    """),
    Case("tqdm", "tqdm", """
        import io, tqdm
        def work():
            return tqdm.TqdmWarning(f"{sum(tqdm.trange(9, file=io.StringIO()))} steps")
    """),
]
