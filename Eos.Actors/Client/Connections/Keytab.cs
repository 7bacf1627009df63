using System.ComponentModel;
using Akka.Configuration;
using Eos.Remoting;

namespace Eos.Client;

/// <summary>
/// The secret of an instance in a file, as configuration of the engine: whoever has the client key may connect, as a
/// node or as a client that acts in any user's name (as with EOS's sss keytab).
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Keytab
{
    private const string Certificate = "akka.remote.dot-netty.tcp.ssl.certificate";

    /// <summary>What the file holds, made first if there is none; only its owner may read it.</summary>
    public static Config OpenOrCreate(string path)
    {
        if (!File.Exists(path))
            KeyFile.Create(path, "");
        return Read(path);
    }

    /// <summary>
    /// What the file holds; <see cref="ConfigurationException"/> when it is damaged or holds no client key.
    /// </summary>
    public static Config Read(string path) => KeyFile.Read(path);

    /// <summary>The client key in the file, which is made first if there is none.</summary>
    public static string ClientKeyOf(string path) => OpenOrCreate(path).GetString(KeyFile.ClientKey);

    /// <summary>
    /// What a client takes from the file: the keys, and the certificate that nodes with a certificate file ask for, if
    /// it names one.
    /// </summary>
    public static Config ReadForClient(string path)
    {
        var file = Read(path);
        string[] taken = [KeyFile.ClientKey, KeyFile.NextKey, $"{Certificate}.path", $"{Certificate}.password"];
        var lines = taken.Where(file.HasPath).Select(key => KeyFile.Line(key, file.GetString(key)));
        return ConfigurationFactory.ParseString(
            string.Join('\n', lines.Append(KeyFile.Line(KeyFile.PathKey, Path.GetFullPath(path))))
        );
    }
}
