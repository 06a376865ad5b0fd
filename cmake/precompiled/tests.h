// Headers that nearly every test includes.
#pragma once
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include "cmake/precompiled/standard.h"
