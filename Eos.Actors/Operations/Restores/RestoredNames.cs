using Eos.Api;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Names the entries that a restore puts beside another one.</summary>
internal static class RestoredNames
{
    /// <summary>Returns the name of a newer entry for which there is no recycle bin.</summary>
    public static string OfNewer(string name, ulong id)
    {
        var prefix = $"{RestoreItem.AsidePrefix}{id}";
        return EosPath.CheckName($"{prefix}.{name}") is null ? $"{prefix}.{name}" : prefix;
    }

    /// <summary>
    /// Returns a name such as <c>report (restored).txt</c>. A long one is shortened, so that it can have versions.
    /// </summary>
    /// <param name="number">Counts the copies, from 1.</param>
    public static string OfCopy(string name, bool isDirectory, int number)
    {
        const int maxExtensionLength = 16;
        var mark = number == 1 ? " (restored)" : $" (restored {number})";
        var dot = name.LastIndexOf('.');
        var hasExtension = !isDirectory && dot > 0 && name.Length - dot <= maxExtensionLength;
        return hasExtension ? Join(name[..dot], mark + name[dot..]) : Join(name, mark);
    }

    /// <summary>Returns the name that <c>recycle restore --force</c> gives an existing entry.</summary>
    public static string OfRenamed(string name, ulong id) => Join(name, $".{id:x16}");

    private static string Join(string stem, string suffix)
    {
        while (EosPath.CheckName(HiddenNames.VersionsOf(stem + suffix)) is not null && stem.Length > 0)
            stem = stem[..^(char.IsLowSurrogate(stem[^1]) ? 2 : 1)];
        return stem + suffix;
    }
}
