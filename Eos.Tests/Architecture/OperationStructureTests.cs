using System.Reflection;
using System.Text.RegularExpressions;
using Eos.Operations;
using Eos.Tests.Support;

namespace Eos.Tests.Architecture;

public sealed class OperationStructureTests
{
    internal static readonly CallGraph Graph = new([
        .. "Eos.Actors Eos.Hosting Eos.Host Eos.Mount eos-cli eos".Split(' ').Select(Assembly.Load),
    ]);

    [Fact]
    public void Only_the_removal_plan_asks_whether_the_bin_applies() =>
        Assert.Equal(["RemovalPlan.For"], CallersOf(typeof(RecycleBin), nameof(RecycleBin.Takes)));

    /// <remarks>A task resumes only its first awaiter inline. Any other would leave the worker's thread.</remarks>
    [Fact]
    public void Operations_cache_results_instead_of_tasks()
    {
        var cachingTasks = Directory
            .GetFiles(RepositoryFile.Path("Eos.Actors/Operations"), "*.cs", SearchOption.AllDirectories)
            .Where(path => Regex.IsMatch(File.ReadAllText(path), @"Dictionary<.*, Task<|Task<.*>\? _"))
            .Select(path => Path.GetFileName(path));

        Assert.Equal("TreeWalk.cs", Assert.Single(cachingTasks)); // It has only one awaiter.
    }

    [Theory]
    [InlineData("ResolveAsync", "ResolveDirectoryIdAsync")]
    [InlineData("KnowAsync", "GetCachedDirectoryAsync")]
    [InlineData("KnowEffectiveAsync", "GetEffectiveDirectoryAsync")]
    [InlineData("LookAtAsync", "LookUpInParentAsync")]
    [InlineData("FindAsync", "StatEntryAsync")]
    public void A_released_lookup_only_forwards_to_its_current_name(string released, string current)
    {
        Assert.Equal([new(typeof(DirectoryClient), current)], Graph.CalleesOf(new(typeof(DirectoryClient), released)));
        Assert.Empty(CallersOf(typeof(DirectoryClient), released));
    }

    internal static IEnumerable<string> CallersOf(Type type, string method) =>
        Graph.CallersOf(new(type, method)).Select(caller => $"{caller}");
}
