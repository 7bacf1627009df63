using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Support.Posix;
using FsCheck;
using FsCheck.Fluent;

namespace Eos.Tests.Scenarios;

/// <summary>
/// Runs random commands on a small tree through the real command line, and compares the results, errnos and final tree
/// with an in-memory model.
/// </summary>
public abstract class ModelBased(ScenarioInstance instance) : Scenario(instance)
{
    private const int Sequences = 12;
    private const int Commands = 60;
    private int _run;

    [Fact]
    public void The_namespace_matches_an_in_memory_tree() =>
        Seeds.Check(
            Prop.ForAll(Arb.From(Gen.ArrayOf(TreeCommand.Any, Commands), Shrink), RunAsync),
            Config.QuickThrowOnFailure.WithMaxTest(Sequences).WithStartSize(Commands).WithEndSize(Commands)
        );

    [Theory]
    [InlineData("/c")]
    [InlineData("/a/missing")]
    public Task A_link_in_an_inaccessible_directory_is_not_followed(string target) =>
        RunAsync([
            new(TreeVerb.MakeDirectory, 0, "/b", "", ""),
            new(TreeVerb.Touch, 4007, "/c", "", ""),
            new(TreeVerb.MakeLink, 4007, "/b/c", target, ""),
            new(TreeVerb.ChangeMode, 0, "/b", "", "700"),
            new(TreeVerb.SetAttribute, 4007, "/b/c", "", "x"),
            new(TreeVerb.RemoveAttribute, 4007, "/b/c", "", ""),
            new(TreeVerb.ChangeMode, 4007, "/b/c", "", "777"),
            new(TreeVerb.ChangeOwner, 4007, "/b/c", "", "4007"),
            new(TreeVerb.Touch, 4007, "/b/c", "", ""),
            new(TreeVerb.List, 4007, "/b/c", "", ""),
            new(TreeVerb.Stat, 4007, "/b/c", "", ""),
        ]);

    /// <summary>Shrinks a failing sequence by omitting one command at a time.</summary>
    private static IEnumerable<TreeCommand[]> Shrink(TreeCommand[] commands) =>
        Enumerable
            .Range(0, commands.Length)
            .Reverse()
            .Select(i => (TreeCommand[])[.. commands[..i], .. commands[(i + 1)..]]);

    private async Task RunAsync(TreeCommand[] commands)
    {
        var tree = new PosixTree();
        var top = $"{D}/r{++_run}";
        var done = new List<string>();
        await Ok($"mkdir {top}");
        await Ok($"chmod 777 {top}");
        foreach (var command in commands)
        {
            var expected = tree.Do(command);
            var outcome = await Instance.RunAsync(command.Arguments(top), "");
            done.Add($"{command}: {outcome.Code}");
            Assert.True(
                expected.Why.Contains((Errno)outcome.Code),
                $"{string.Join('\n', done)}\nexpected {string.Join(" or ", expected.Why)}: {outcome.Error}"
            );
            if (command.Verb == TreeVerb.List && expected.Why is [Errno.None])
                Assert.Equal(expected.Shown, outcome.Output);
        }
        var found = Lines(await Ok($"find {top}"))
            .Skip(1)
            .Select(line => line.Replace(top, "", StringComparison.Ordinal))
            .Order(StringComparer.Ordinal);
        Assert.Equal(tree.All, found);
    }
}

/// <inheritdoc/>
[Collection(WholeInstance.Name)]
public sealed class ModelBasedOnThree(ScenarioInstance instance) : ModelBased(instance);

/// <inheritdoc/>
[Collection(InstanceWithoutOne.Name)]
public sealed class ModelBasedOnTwo(ScenarioInstanceWithoutOne instance) : ModelBased(instance);
