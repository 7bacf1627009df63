using Eos.Gateway;

namespace Eos.Host.Http;

/// <summary>The properties by which a file can be recognized after a laptop has renamed it.</summary>
/// <param name="Version">The size and modification time, or empty if they do not identify the file.</param>
/// <param name="Name">The name, or empty if it does not identify the file.</param>
internal sealed record FileTraits(string Version = "", string Name = "")
{
    public static FileTraits Of(GatewayProtocol.Entry file, string name = "") =>
        Of(file.Size, file.Attributes.Times.Modified.Seconds, name);

    public static FileTraits Of(ulong size, long modified, string name) =>
        new(size == 0 ? "" : $"{size}:{modified}", name);

    public static FileTraits Parse(string text) =>
        text.Split(' ', 2) is [var version, var name] ? new(version, name) : new();

    /// <summary>Checks whether two files have the same version, or names with the same stem or extension.</summary>
    public bool Resembles(FileTraits other) =>
        (Version.Length > 0 && Version == other.Version)
        || (Name.Length > 0 && other.Name.Length > 0 && AreSimilar(Name, other.Name));

    public override string ToString() => $"{Version} {Name}";

    private static bool AreSimilar(string name, string other) =>
        string.Equals(Path.GetExtension(name), Path.GetExtension(other), StringComparison.OrdinalIgnoreCase)
        || StemOf(name) == StemOf(other);

    /// <summary>Returns a name without all its extensions. The dot of a hidden file begins none.</summary>
    private static string StemOf(string name) =>
        UnicodeNames.Compose(name.IndexOf('.', 1) is > 0 and var dot ? name[..dot] : name);
}
