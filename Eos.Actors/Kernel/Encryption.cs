using System.ComponentModel;

namespace Eos.Kernel;

/// <summary>
/// Rejects the settings that make CERN's EOS encrypt or obfuscate a file. Eos stores data unchanged, so the checks
/// return ENOTSUP if such a setting is present, and null otherwise.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Encryption
{
    internal const string SecretVariable = "EOS_FUSE_SECRET";

    private static readonly string[] DirectoryKeys = ["sys.file.obfuscate", "user.file.obfuscate"];

    internal static Refusal? ValidateAttribute(string key, string value) =>
        key.Split('.') switch
        {
            [_, "file", "obfuscate"] or ["sys", "obfuscate" or "encrypted"] when value != "0" => NotSupported(key),
            [_, "obfuscate", "key"] or [_, "encrypted", "fp"] => NotSupported(key),
            _ => null,
        };

    /// <summary>Checks a directory for obfuscation attributes, which earlier releases accepted.</summary>
    internal static Refusal? ValidateDirectory(IReadOnlyDictionary<string, string> attributes) =>
        DirectoryKeys.FirstOrDefault(key => attributes.GetValueOrDefault(key, "0") != "0") is { } set
            ? new(
                Errno.NotSupported,
                $"{NotSupported(set).Text}; to write here, remove that attribute of the directory"
            )
            : null;

    /// <summary>Checks a URL query parameter.</summary>
    internal static Refusal? ValidateOption(string key, string value) =>
        (key, value) is ("eos.key", not "") or ("eos.obfuscate", not ("" or "0")) ? NotSupported(key) : null;

    /// <exception cref="EosException">The URL query parameter requests encryption or obfuscation.</exception>
    public static void RequireNoOption(string key, string value)
    {
        if (ValidateOption(key, value) is not null)
            throw Error(key);
    }

    /// <exception cref="EosException">The environment variable <c>EOS_FUSE_SECRET</c> is set.</exception>
    public static void RequireNoSecret()
    {
        if (!string.IsNullOrEmpty(Environment.GetEnvironmentVariable(SecretVariable)))
            throw Error(SecretVariable);
    }

    internal static EosException Error(string setting) => new(Errno.NotSupported, NotSupported(setting).Text);

    private static Refusal NotSupported(string setting) =>
        new(
            Errno.NotSupported,
            $"{setting}: Eos neither encrypts nor obfuscates files; encrypt the disks, or the files before the upload"
        );
}
