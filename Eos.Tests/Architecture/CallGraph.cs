using System.Collections.Concurrent;
using System.Reflection;
using System.Reflection.Emit;
using System.Text.RegularExpressions;

namespace Eos.Tests.Architecture;

/// <summary>A method as written in the source: with its overloads, lambdas and local functions.</summary>
internal sealed record SourceMethod(Type Type, string Name)
{
    private static readonly Regex Generated = new("^<+([^<>]+)>");
    private static readonly ConcurrentDictionary<MethodBase, SourceMethod> Known = [];

    public bool IsConstructor => Name == ConstructorInfo.ConstructorName;

    public static SourceMethod Of(MethodBase method) => Known.GetOrAdd(method, Find);

    public override string ToString() => $"{Type.Name}.{Name}";

    private static SourceMethod Find(MethodBase method)
    {
        var type = method.DeclaringType!;
        var name = Generated.Match(method.Name);
        for (; type is { Name: ['<', ..], DeclaringType: { } outer }; type = outer)
            name = name.Success ? name : Generated.Match(type.Name);
        return new(
            type.IsGenericType ? type.GetGenericTypeDefinition() : type,
            name.Success ? name.Groups[1].Value : method.Name
        );
    }
}

/// <summary>The calls between the methods of compiled assemblies, read from their IL.</summary>
internal sealed class CallGraph
{
    public const BindingFlags Declared =
        BindingFlags.DeclaredOnly
        | BindingFlags.Instance
        | BindingFlags.Static
        | BindingFlags.Public
        | BindingFlags.NonPublic;

    private static readonly Dictionary<short, OperandType> Operands = typeof(OpCodes)
        .GetFields()
        .Select(field => (OpCode)field.GetValue(null)!)
        .ToDictionary(code => code.Value, code => code.OperandType);

    /// <summary>Several tests read the same assemblies, and resolving a call is slow.</summary>
    private static readonly ConcurrentDictionary<MethodBase, (MethodBase, bool)[]> KnownCalls = [];

    private readonly ILookup<SourceMethod, SourceMethod> _callees;
    private readonly ILookup<SourceMethod, SourceMethod> _callers;

    public CallGraph(params Assembly[] assemblies)
    {
        var calls =
            from type in assemblies.SelectMany(assembly => assembly.GetTypes())
            from method in type.GetMethods(Declared).Concat<MethodBase>(type.GetConstructors(Declared))
            let caller = SourceMethod.Of(method)
            from callee in CallsIn(method)
            select (Caller: caller, Callee: SourceMethod.Of(callee.Method));
        Calls = [.. calls.Where(call => call.Caller != call.Callee).Distinct()];
        _callees = Calls.ToLookup(call => call.Caller, call => call.Callee);
        _callers = Calls.ToLookup(call => call.Callee, call => call.Caller);
    }

    public IReadOnlyList<(SourceMethod Caller, SourceMethod Callee)> Calls { get; }

    public IEnumerable<SourceMethod> CalleesOf(SourceMethod method) => _callees[method];

    /// <summary>Returns the direct callers, and those that call through an interface.</summary>
    public IEnumerable<SourceMethod> CallersOf(SourceMethod method) =>
        method.Type.GetInterfaces().Append(method.Type).SelectMany(type => _callers[method with { Type = type }]);

    /// <summary>Lists the methods that a method calls or makes delegates of, in order.</summary>
    public static IEnumerable<(MethodBase Method, bool IsDelegate)> CallsIn(MethodBase method) =>
        KnownCalls.GetOrAdd(method, _ => [.. ReadCalls(method)]);

    private static IEnumerable<(MethodBase Method, bool IsDelegate)> ReadCalls(MethodBase method)
    {
        var il = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        var typeArguments = method.DeclaringType!.GetGenericArguments();
        var methodArguments = method.IsGenericMethod ? method.GetGenericArguments() : null;
        for (var at = 0; at < il.Length; )
        {
            var code = il[at] == 0xfe ? (short)(il[at++] << 8 | il[at++]) : il[at++];
            var operand = Operands[code];
            if (operand == OperandType.InlineMethod)
                yield return (
                    method.Module.ResolveMethod(BitConverter.ToInt32(il, at), typeArguments, methodArguments)!,
                    code == OpCodes.Ldftn.Value || code == OpCodes.Ldvirtftn.Value
                );
            at += operand switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * BitConverter.ToInt32(il, at)),
                _ => 4,
            };
        }
    }
}
