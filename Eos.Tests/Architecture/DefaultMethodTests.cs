using System.Reflection;
using Eos.Fst;
using Eos.Gateway;
using Eos.Operations;
using Eos.Tests.Support;

namespace Eos.Tests.Architecture;

/// <summary>
/// Released interfaces can only gain methods that have a default. The compiler then accepts a class that lacks one, so
/// these tests check the classes in which the default would be a silent mistake.
/// </summary>
public sealed class DefaultMethodTests
{
    private static readonly string[] Assemblies = ["Eos.Actors", "Eos.Hosting", "Eos.Mount", "eos-cli"];

    /// <summary>A method belongs in the list only if its default is right for the wrapper.</summary>
    [Fact]
    public void A_wrapper_uses_only_the_listed_defaults_of_the_interface_that_it_wraps()
    {
        var missing =
            from type in Assemblies.SelectMany(name => Assembly.Load(name).GetTypes())
            where !type.IsInterface
            from wrapped in type.GetInterfaces()
            where type.GetFields(CallGraph.Declared).Any(field => !field.IsStatic && field.FieldType == wrapped)
            from method in DefaultsUsedBy(type, wrapped)
            select $"{type.Name}.{method}";

        RepositoryFile.MustEqual(
            "Eos.Tests/Golden/unforwarded-methods.txt",
            string.Concat(missing.Order(StringComparer.Ordinal).Select(name => name + '\n'))
        );
    }

    [Fact]
    public void The_gateway_implements_every_service_of_an_operation() =>
        Assert.Empty(DefaultsUsedBy(typeof(RequestWorker), typeof(IOperationContext)));

    [Fact]
    public void A_filesystem_uses_only_the_defaults_that_are_complete() =>
        Assert.Equal(
            ["DelayAsync", "get_Drafts"],
            DefaultsUsedBy(typeof(ActorGate), typeof(IFilesystemGate)).Order(StringComparer.Ordinal)
        );

    private static IEnumerable<string> DefaultsUsedBy(Type type, Type contract) =>
        type.GetInterfaceMap(contract)
            .TargetMethods.Where(method => method.DeclaringType!.IsInterface)
            .Select(method => method.Name);
}
