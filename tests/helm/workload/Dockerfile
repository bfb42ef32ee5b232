# The image of the pods that call and are called. The test brings their programs: any image with Python 3.15, Java 17 or
# later and a shell will do.
ARG BASE=mambaorg/micromamba:2
FROM ${BASE}
RUN micromamba install --yes --name base --override-channels --channel conda-forge python=3.15 openjdk=25 \
 && micromamba clean --all --yes
ENV PATH=/opt/conda/bin:$PATH
