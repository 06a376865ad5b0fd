// Has nothing but the precompiled headers, which need a target.
