using System.Reflection;
using Eos.Fst;
using Eos.Gateway;
using Eos.Operations;

namespace Eos.Tests.Architecture;

/// <summary>
/// Released interfaces can only gain methods that have a default. The compiler then accepts a class that lacks one, so
/// these tests check the classes in which the default would be a silent mistake.
/// </summary>
public sealed class DefaultMethodTests
{
    private static readonly string[] Assemblies = ["Eos.Actors", "Eos.Hosting", "Eos.Mount", "eos-cli"];

    [Fact]
    public void A_wrapper_implements_every_method_of_the_interface_that_it_wraps()
    {
        var missing =
            from type in Assemblies.SelectMany(name => Assembly.Load(name).GetTypes())
            where !type.IsInterface
            from wrapped in type.GetInterfaces()
            where type.GetFields(CallGraph.Declared).Any(field => !field.IsStatic && field.FieldType == wrapped)
            from method in DefaultsUsedBy(type, wrapped)
            select $"{type.Name}.{method}";

        Assert.Equal([], missing.Order());
    }

    [Fact]
    public void The_gateway_implements_every_service_of_an_operation() =>
        Assert.Empty(DefaultsUsedBy(typeof(RequestWorker), typeof(IOperationContext)));

    [Fact]
    public void A_filesystem_uses_only_the_defaults_that_are_complete() =>
        Assert.Equal(
            ["AttachAsync", "DelayAsync", "get_Drafts"],
            DefaultsUsedBy(typeof(ActorGate), typeof(IFilesystemGate)).Order(StringComparer.Ordinal)
        );

    private static IEnumerable<string> DefaultsUsedBy(Type type, Type contract) =>
        type.GetInterfaceMap(contract)
            .TargetMethods.Where(method => method.DeclaringType!.IsInterface)
            .Select(method => method.Name);
}
