using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests how <c>./eos</c> invokes <c>dotnet</c>, using a fake <c>dotnet</c> script.</summary>
public sealed class BuildScriptTests : IDisposable
{
    /// <summary>A fake dotnet that logs each build. Its one test's result comes from the file <c>outcome</c>.</summary>
    private const string Dotnet = """
        cd "$(dirname "$0")/.."
        case $1 in
          build | publish)
            kind=$1; [[ $* != *OptimizeFor=linux* ]] || { kind=optimized; touch artifacts/host/eos.r2r.dll; }
            echo $kind >>builds; echo "  step: compiling Eos.Actors"; echo "  other output"
            mkdir -p Eos.Tests/bin/Release/net11.0; touch Eos.Tests/bin/Release/net11.0/Eos.Tests.dll
            [ ! -f broken ] ;;
          test)
            echo "${!#}" >>filters
            while [ "$1" != --results-directory ]; do shift; done; mkdir -p "$2"
            echo "<UnitTestResult testId=\"1\" duration=\"0:0:1\" outcome=\"$(cat outcome)\"><UnitTest id=\"1\">" \
              '<TestMethod className="Eos.Tests.Unit.A"' "name=\"$(cat method)\">" |
              tr -d '\n' | sed 's/> </></' >"$2/tests.trx"
            [ ! -f aborted ] || echo '<Text>The active test run was aborted.</Text>' >>"$2/tests.trx" ;;
        esac
        """;

    private readonly StartScript _script = StartScript.OfThisBuild();

    public BuildScriptTests()
    {
        _script.WriteProgram("bin/dotnet", Dotnet);
        _script["EOS_TEST_ALL"] = "";
        Directory.CreateDirectory(_script.Of("Eos.Tests"));
        foreach (var file in (string[])["Eos.Tests/report", "Eos.Tests/suites.txt"])
            File.Copy(RepositoryFile.Path(file), _script.Of(file));
        File.WriteAllText(_script.Of("outcome"), "Passed");
        File.WriteAllText(_script.Of("method"), "B");
    }

    public void Dispose() => _script.Dispose();

    [Fact]
    public async Task An_optimized_build_is_made_on_request_and_used_until_the_sources_change()
    {
        var outcome = await _script.RunAsync(
            """
            set -e; ./eos build; ./eos build; ./eos test; ./eos test
            ./eos build --optimized; ./eos build; ./eos build --optimized
            touch global.json; ./eos build; test ! -f artifacts/host/eos.r2r.dll
            """
        );

        Assert.True(outcome.Code == 0, $"{outcome}");
        Assert.Equal(["publish", "build", "optimized", "publish"], await File.ReadAllLinesAsync(_script.Of("builds")));
    }

    [Fact]
    public async Task A_build_always_prints_its_steps_and_prints_other_output_only_on_failure()
    {
        var built = await _script.RunAsync("./eos build");
        var failed = await _script.RunAsync("touch broken global.json; ./eos build");

        Assert.Matches(@"\d:\d\d  compiling Eos.Actors\n", built.Error);
        Assert.DoesNotContain("other output", built.Error, StringComparison.Ordinal);
        Assert.Equal(1, failed.Code);
        Assert.Contains("other output", failed.Error, StringComparison.Ordinal);
        Assert.False(File.Exists(_script.Of("artifacts/.built")));
    }

    [Fact]
    public async Task Without_the_SDK_the_error_names_the_command_that_installs_it()
    {
        _script.WriteProgram("bin/dotnet", "exit 145"); // Only a runtime, or an older SDK, is installed.

        var outcome = await _script.RunAsync("./eos demo");

        Assert.Equal(1, outcome.Code);
        Assert.Matches(@"\n    (sudo \S+ install dotnet-sdk-11\.0|curl .* --channel 11\.0)", outcome.Error);
    }

    [Theory]
    [InlineData("", 0, "linux-x64 packages\n")]
    [InlineData("--arch x64", 0, "linux-x64 packages\n")]
    [InlineData("--arch arm64", 0, "linux-arm64 packages-arm64 --no-nuget\n")]
    [InlineData("--arch", 22, "")]
    [InlineData("--arch ../x", 22, "")]
    [InlineData("--arch arm64 more", 22, "")]
    public async Task Packages_for_another_processor_get_their_own_folder(string options, int code, string call)
    {
        _script.WriteProgram("bin/uname", "[ $1 = -s ] && echo Linux || echo x86_64");
        _script.WriteProgram("deploy/package", "echo $1 ${2##*/} $3");

        var outcome = await _script.RunAsync($"./eos package {options}");

        Assert.Equal((code, call), (outcome.Code, outcome.Output));
    }

    [Theory]
    [InlineData("true", "--if-changed", false)]
    [InlineData("true", "", true)]
    [InlineData("touch global.json", "--if-changed", true)]
    [InlineData("touch README.md", "--if-changed", true)]
    [InlineData("rm artifacts/packages/rpm", "--if-changed", true)]
    [InlineData("! STATUS=1 ./eos package", "--if-changed", true)]
    public async Task Only_current_and_complete_packages_are_reused(string change, string options, bool isMadeAgain)
    {
        _script.WriteProgram("deploy/package", "mkdir -p $2; touch $2/{deb,rpm}; echo made; exit ${STATUS:-0}");

        var outcome = await _script.RunAsync($"(./eos package && {change}) >&2 && ./eos package {options}");

        Assert.Equal((0, isMadeAgain ? "made\n" : ""), (outcome.Code, outcome.Output));
    }

    [Fact]
    public async Task The_last_release_is_packaged_by_its_own_script()
    {
        _script.WriteProgram("history/eos", "echo \"old script: $*\"");
        _script.WriteProgram("bin/git", "tar -C \"$2/history\" -c eos");

        var outcome = await _script.RunAsync("./eos package --last-release");

        Assert.Equal((0, "old script: package --if-changed\n"), (outcome.Code, outcome.Error));
        Assert.Matches(@"^/.*/artifacts/release-\w+/artifacts/packages\n$", outcome.Output);
    }

    [Fact]
    public async Task A_suite_records_its_commit_only_if_it_passes()
    {
        var commit = await _script.RunAsync(
            "git init -q && git -c user.name=a -c user.email=a@b commit -q --allow-empty -m a && git rev-parse HEAD"
        );

        var passed = await _script.RunAsync("./eos test --suite all");
        var recorded = await File.ReadAllTextAsync(_script.Of("artifacts/suites/mount"));
        var failed = await _script.RunAsync("echo Failed >outcome; ./eos test --suite mount");

        Assert.True(passed.Code == 0, $"{passed}");
        Assert.EndsWith("\n10 passed, 0 failed\n", passed.Output, StringComparison.Ordinal);
        Assert.Equal(commit.Output, recorded);
        Assert.Equal(1, failed.Code);
        Assert.EndsWith("\n0 passed, 1 failed\n", failed.Output, StringComparison.Ordinal);
        Assert.False(File.Exists(_script.Of("artifacts/suites/mount")));
        Assert.Contains("1.0  Eos.Tests.Unit.A.B\n", failed.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("echo Passed >outcome", true)]
    [InlineData("echo Failed >outcome", false)]
    [InlineData("echo NotExecuted >outcome", false)]
    [InlineData("echo Passed >outcome; echo Renamed >method", false)]
    public async Task Repeating_the_failures_passes_a_suite_only_if_each_of_them_passes(string fix, bool passes)
    {
        await _script.RunAsync("./eos test --suite all; echo Failed >outcome; ./eos test --suite mount; rm filters");

        var repeated = await _script.RunAsync($"{fix}; ./eos test --suite all --failed");

        Assert.Equal(passes, repeated.Code == 0);
        Assert.Equal(passes, File.Exists(_script.Of("artifacts/suites/mount")));
        Assert.Equal(["FullyQualifiedName=Eos.Tests.Unit.A.B"], await File.ReadAllLinesAsync(_script.Of("filters")));
    }

    [Fact]
    public async Task The_failures_of_an_aborted_run_cannot_be_repeated()
    {
        await _script.RunAsync("touch aborted; echo Failed >outcome; ./eos test --suite mount; rm aborted");

        var repeated = await _script.RunAsync("echo Passed >outcome; ./eos test --suite mount --failed");

        Assert.Equal(1, repeated.Code);
        Assert.Contains("'mount' has no complete run", repeated.Error, StringComparison.Ordinal);
    }
}
