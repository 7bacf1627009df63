using System.Text.RegularExpressions;
using Eos.Api;

namespace Eos.Host.Http;

/// <summary>
/// A name in the top folder as a laptop has it, such as <c>/teams/lab/Private files/a.txt</c>. Each directory shows its
/// private entries in a virtual subfolder, so the path decides who reads what is saved there.
/// </summary>
internal sealed partial record LaptopPath(string Value)
{
    public const string PrivateFolder = "Private files";

    /// <summary>The bit that distinguishes the id of a virtual folder from that of its directory.</summary>
    public const ulong VirtualBit = 1UL << 62;

    public string Name => Value[(Value.LastIndexOf('/') + 1)..];

    /// <summary>The folder above this path. The top folder is its own parent.</summary>
    public LaptopPath Parent => new(Value[..Math.Max(0, Value.LastIndexOf('/'))]);

    public bool IsTop => Value.Length == 0;

    /// <summary>Whether this is a home, a team's directory or a shared entry, or lies in one.</summary>
    public bool IsInItem => Names.Length > ItemDepth;

    /// <summary>The home, team or share of this path, or the path itself if it lies above them.</summary>
    public LaptopPath Item => Take(ItemDepth + 1);

    /// <summary>Whether this is a virtual folder, or lies in one.</summary>
    public bool IsPrivate => VirtualIndex > 0;

    public bool IsVirtual => VirtualIndex == Names.Length - 1;

    /// <summary>The entry of the virtual folder that this private path leads through.</summary>
    public LaptopPath OutermostPrivate => Take(VirtualIndex + 2);

    /// <summary>The name that other clients use, which lacks the virtual folder.</summary>
    public string Stored => IsPrivate ? string.Join('/', Names.Where((_, index) => index != VirtualIndex)) : Value;

    /// <summary>The folder whose directory holds this entry.</summary>
    public LaptopPath Holder => Parent.IsVirtual ? Parent.Parent : Parent;

    /// <summary>This path and the folders above it, the innermost first, without the top folder.</summary>
    public IEnumerable<LaptopPath> Upward => Enumerable.Range(2, Names.Length - 1).Reverse().Select(Take);

    private string[] Names => Value.Split('/');

    private int ItemDepth =>
        IsWithin(new(TopFolder.Home)) ? 1
        : IsWithin(new(TopFolder.Teams)) ? 2
        : 3;

    /// <summary>The position of the virtual folder, or -1. Below it, its name is an ordinary one.</summary>
    private int VirtualIndex => IsInItem ? Array.FindIndex(Names, ItemDepth + 1, IsPrivateFolder) : -1;

    /// <summary>Checks for the name of the virtual folder, or of a conflicted copy of it.</summary>
    public static bool IsPrivateFolder(string name) => PrivateFolderName().IsMatch(name);

    /// <summary>Returns the paths at which a laptop can have the entry with a <see cref="Stored"/> name.</summary>
    public static IEnumerable<LaptopPath> VariantsOf(string stored)
    {
        var open = new LaptopPath(stored);
        return open
            .Upward.Where(one => one.Parent.IsInItem)
            .Select(one => new LaptopPath(stored.Insert(one.Parent.Value.Length, $"/{PrivateFolder}")))
            .Prepend(open);
    }

    public LaptopPath Child(string name) => new($"{Value}/{name}");

    public bool IsWithin(LaptopPath folder) =>
        TopFolder.IsWithin(UnicodeNames.Compose(Value), UnicodeNames.Compose(folder.Value));

    public bool IsSame(LaptopPath other) => UnicodeNames.Compose(Value) == UnicodeNames.Compose(other.Value);

    public override string ToString() => Value;

    private LaptopPath Take(int count) => new(string.Join('/', Names.Take(count)));

    [GeneratedRegex(@"^Private files( \(conflicted copy .*\))?\z", RegexOptions.Singleline)]
    private static partial Regex PrivateFolderName();
}
