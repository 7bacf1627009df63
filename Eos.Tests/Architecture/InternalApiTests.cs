using System.Reflection;
using System.Text.RegularExpressions;

namespace Eos.Tests.Architecture;

/// <summary>Finds the code that any upgrade of a library may break.</summary>
public sealed class InternalApiTests
{
    /// <summary>Matches access by name, which the compiler cannot check.</summary>
    private static readonly Regex ByName = new(@"""Akka\.[A-Z]|""/system/|\bUnsafeAccessor\b");

    [Fact]
    public void The_architecture_page_lists_every_class_that_uses_the_internals_of_a_library()
    {
        var graph = OperationStructureTests.Graph;
        var internals = graph.Calls.Select(call => call.Callee).Distinct().Where(IsInternal).ToHashSet();
        var byCall = graph
            .Calls.Where(call => internals.Contains(call.Callee))
            .Select(call => OutermostOf(call.Caller.Type).Name);
        var byName = SourceTree
            .Lines(ByName, SourceTree.Product)
            .Select(line => Path.GetFileNameWithoutExtension(line.Split(':')[0]));
        var users = byCall.Union(byName).ToList();
        var page = File.ReadAllText(Path.Combine(SourceTree.Root, "docs/internals/architecture.md"));

        var missing = users.FindAll(name => !page.Contains($"`{name}`", StringComparison.Ordinal));

        Assert.Contains(nameof(Eos.Kernel.LocalAsk), users);
        Assert.True(missing.Count == 0, $"not listed: {string.Join(", ", missing)}");
    }

    private static bool IsInternal(SourceMethod method) =>
        method.Type.FullName is { } type
        && type.Split('.')[0] is not ("Eos" or "System")
        && (
            type.Contains("Internal", StringComparison.Ordinal)
            || IsMarked(method.Type)
            || method.Type.GetMember(method.Name, CallGraph.Declared) is [_, ..] overloads && overloads.All(IsMarked)
        );

    private static bool IsMarked(MemberInfo member) =>
        member.IsDefined(typeof(Akka.Annotations.InternalApiAttribute), inherit: false);

    private static Type OutermostOf(Type type) => type.DeclaringType is { } outer ? OutermostOf(outer) : type;
}
