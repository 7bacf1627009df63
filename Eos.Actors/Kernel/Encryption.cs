using System.ComponentModel;

namespace Eos.Kernel;

/// <summary>
/// The ways to ask CERN's EOS to encrypt or obfuscate a file. Eos stores bytes as they come, so each is refused with
/// ENOTSUP. Null: nothing of the kind is asked for.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Encryption
{
    internal const string SecretVariable = "EOS_FUSE_SECRET";

    private static readonly string[] DirectoryKeys = ["sys.file.obfuscate", "user.file.obfuscate"];

    internal static Refusal? ValidateAttribute(string key, string value) =>
        key.Split('.') switch
        {
            [_, "file", "obfuscate"] or ["sys", "obfuscate" or "encrypted"] when value != "0" => Refuse(key),
            [_, "obfuscate", "key"] or [_, "encrypted", "fp"] => Refuse(key),
            _ => null,
        };

    /// <summary>Earlier releases accepted the attributes, so a directory may still ask for obfuscated files.</summary>
    internal static Refusal? ValidateDirectory(IReadOnlyDictionary<string, string> attributes) =>
        DirectoryKeys.FirstOrDefault(key => attributes.GetValueOrDefault(key, "0") != "0") is { } set
            ? new(Errno.NotSupported, $"{Refuse(set).Text}; to write here, remove that attribute of the directory")
            : null;

    /// <summary>Of a key behind the `?` of a URL.</summary>
    internal static Refusal? ValidateOption(string key, string value) =>
        (key, value) is ("eos.key", not "") or ("eos.obfuscate", not ("" or "0")) ? Refuse(key) : null;

    /// <exception cref="EosException">This key behind the `?` of a URL asks for it.</exception>
    public static void RequireNoOption(string key, string value)
    {
        if (ValidateOption(key, value) is not null)
            throw Error(key);
    }

    /// <exception cref="EosException">This process has the variable.</exception>
    public static void RequireNoSecret()
    {
        if (!string.IsNullOrEmpty(Environment.GetEnvironmentVariable(SecretVariable)))
            throw Error(SecretVariable);
    }

    internal static EosException Error(string setting) => new(Errno.NotSupported, Refuse(setting).Text);

    private static Refusal Refuse(string setting) =>
        new(
            Errno.NotSupported,
            $"{setting}: Eos neither encrypts nor obfuscates files; encrypt the disks, or the files before the upload"
        );
}
