using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Emit;
using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Identity;
using Eos.Namespace;
using Eos.Operations;

namespace Eos.Tests.Architecture;

/// <summary>Checks, in the compiled product, that every access decision goes through one class.</summary>
public sealed class AuthorizationTests
{
    private const string Folder = "Eos.Actors/Namespace/Authorization";

    private const BindingFlags Declared =
        BindingFlags.DeclaredOnly
        | BindingFlags.Public
        | BindingFlags.NonPublic
        | BindingFlags.Static
        | BindingFlags.Instance;

    /// <summary>The methods outside the folder of the rules that evaluate a part of the decision.</summary>
    private static readonly (Type Type, string Names)[] Evaluators =
    [
        (typeof(AclRights), "Evaluate|FromToken"),
        (typeof(Permission), "FindNeeds"),
        (typeof(BucketPolicy), "Evaluate|Decide"),
        (typeof(GrantRules), "Allow"),
        (typeof(TokenScope), "Has.*"),
        (typeof(Scopes), "Allow|At|GainsByMove"),
        // Released wrappers, each of which applies only some of the rules.
        (typeof(AccessRules), ".*"),
        (typeof(AccessJudge), ".*"),
        (typeof(PathLimits), ".*"),
        (typeof(LockRules), "Against"),
    ];

    /// <summary>Compares the policy of another server with that of its copy. It admits or refuses no request.</summary>
    private static readonly Type Comparison = typeof(Eos.Cli.Sync.BucketAccessCheck);

    private static readonly Lazy<List<(Type Caller, MethodInfo Part)>> Calls = new(FindCallsOfParts);

    [Fact]
    public void Nothing_but_the_authorization_decision_calls_its_parts()
    {
        var decision = TypesIn(Folder);

        Assert.Empty(
            from call in Calls.Value
            where !decision.Contains(call.Caller.Name) && call.Caller != call.Part.DeclaringType
            where call.Caller != Comparison
            select $"{call.Caller.Name} calls {call.Part.DeclaringType!.Name}.{call.Part.Name}"
        );
    }

    [Fact]
    public void The_decision_calls_every_class_of_rules()
    {
        var decision = TypesIn(Folder);
        var called = Calls.Value.Where(call => decision.Contains(call.Caller.Name));

        Assert.Empty(TypesIn($"{Folder}/Rules").Except(called.Select(call => call.Part.DeclaringType!.Name)));
    }

    private static HashSet<string> TypesIn(string folder) =>
        [.. SourceTree.Of(folder).Select(file => Path.GetFileNameWithoutExtension(file.Path))];

    private static List<(Type, MethodInfo)> FindCallsOfParts()
    {
        var rules = TypesIn($"{Folder}/Rules");
        string[] assemblies = ["Eos.Actors", "Eos.Hosting", "Eos.Host", "Eos.Mount", "eos-cli", "eos"];
        return
        [
            .. from type in assemblies.Select(Assembly.Load).SelectMany(assembly => assembly.GetTypes())
            from method in type.GetMethods(Declared).Concat<MethodBase>(type.GetConstructors(Declared))
            from called in CalledBy(method)
            let owner = called.DeclaringType
            where
                owner?.Assembly == typeof(Caller).Assembly
                && (
                    rules.Contains(owner.Name)
                    || Evaluators.Any(one => one.Type == owner && Regex.IsMatch(called.Name, $"^({one.Names})$"))
                )
            select (OutermostOf(type), called),
        ];
    }

    private static Type OutermostOf(Type type) => type.DeclaringType is { } outer ? OutermostOf(outer) : type;

    /// <summary>Finds the non-generic methods that a method calls, or creates a delegate for.</summary>
    private static List<MethodInfo> CalledBy(MethodBase method)
    {
        var code = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        var called = new List<MethodInfo>();
        for (var at = 0; at + 4 < code.Length; at++)
        {
            var isCall = code[at] == OpCodes.Call.Value || code[at] == OpCodes.Callvirt.Value;
            var isDelegate = at > 0 && code[at - 1] == 0xfe && code[at] is 0x06 or 0x07;
            if (!(isCall || isDelegate) || code[at + 4] is not (0x06 or 0x0a))
                continue;
            try
            {
                var token = BinaryPrimitives.ReadInt32LittleEndian(code.AsSpan(at + 1));
                if (
                    method.Module.ResolveMember(token, GenericsOf(method.DeclaringType), GenericsOf(method))
                    is MethodInfo one
                )
                    called.Add(one);
            }
            catch (Exception error) when (error is ArgumentException or BadImageFormatException)
            {
                // The bytes were the operand of another instruction.
            }
        }
        return called;
    }

    private static Type[] GenericsOf(MemberInfo? member) =>
        member switch
        {
            Type type => type.GetGenericArguments(),
            MethodInfo method => method.GetGenericArguments(),
            _ => [],
        };
}
