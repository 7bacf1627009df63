using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Finds out how a directory is encrypted at rest. For a directory that does not exist yet, it examines the nearest
/// ancestor that does. A check that fails counts as no encryption.
/// </summary>
/// <param name="declared">The directories that the administrator has declared to be encrypted.</param>
internal sealed class EncryptionProbe(ImmutableArray<string> declared)
{
    /// <summary>The advice for an error about a directory that is not encrypted.</summary>
    public const string Advice = "encrypt it, or declare it in eos.node.encrypted-paths (docs/guides/encryption.md)";

    private const string DeclaredKey = "encrypted-paths";

    public static EncryptionProbe WithoutDeclarations { get; } = new([]);

    /// <param name="node">The <c>eos.node</c> section.</param>
    /// <exception cref="Akka.Configuration.ConfigurationException">A declared path is relative.</exception>
    public static EncryptionProbe From(Settings node)
    {
        var paths = node.Texts(DeclaredKey);
        return paths.FirstOrDefault(path => !Path.IsPathFullyQualified(path)) is { } relative
            ? throw node.Invalid(DeclaredKey, "a list of absolute paths", relative)
            : new([.. paths]);
    }

    public EncryptionKind Detect(string path) => WithDeclarations(Verify(path), path);

    /// <summary>Returns the result of <see cref="Verify"/>, unless the path is declared and not verified.</summary>
    public EncryptionKind WithDeclarations(EncryptionKind verified, string path) =>
        !verified.IsEncrypted() && declared.Any(folder => Covers(folder, path)) ? EncryptionKind.Declared : verified;

    /// <summary>Returns the encryption that the kernel reports.</summary>
    public static EncryptionKind Verify(string path)
    {
        if (!OperatingSystem.IsLinux())
            return EncryptionKind.None;
        try
        {
            var folder = NearestExisting(path);
            var (device, hasPolicy) = Posix.StatStorage(folder);
            if (hasPolicy)
                return EncryptionKind.Fscrypt;

            // Btrfs has a device number of its own, and may span several devices.
            return device.Major == 0 && BtrfsSpace.FindSysfsFolder(folder) is { } btrfs
                ? BlockDevice.DetectEncryptionOfAll($"{btrfs}/devices")
                : BlockDevice.Of(device).DetectEncryption();
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            return EncryptionKind.None;
        }
    }

    /// <summary>Checks for an fscrypt directory without its key, in which every known name seems missing.</summary>
    public static bool IsLocked(string path) =>
        OperatingSystem.IsLinux() && Verify(path) == EncryptionKind.Fscrypt && Posix.LacksKey(NearestExisting(path));

    public static string LockedMessage(string subject) => $"{subject} is locked: its fscrypt key is missing";

    /// <summary>No link or mount extends a declaration beyond its directory and its file system.</summary>
    private static bool Covers(string folder, string path)
    {
        if (!OperatingSystem.IsLinux())
            return Contains(folder, path);
        try
        {
            var (top, real) = (Posix.RealPath(folder), Posix.RealPath(NearestExisting(path)));
            return Contains(top, real) && Posix.StatStorage(top).Device == Posix.StatStorage(real).Device;
        }
        catch (DiskFault)
        {
            return false;
        }
    }

    private static bool Contains(string folder, string path) =>
        Path.GetRelativePath(folder, path).Split(Path.DirectorySeparatorChar)[0] != "..";

    private static string NearestExisting(string path)
    {
        var existing = Path.GetFullPath(path);
        while (!Path.Exists(existing) && Path.GetDirectoryName(existing) is { } parent)
            existing = parent;
        return existing;
    }
}
