using System.ComponentModel;
using Akka.Configuration;
using Eos.Remoting;

namespace Eos.Client;

/// <summary>
/// Reads the keytab, the file that holds an instance's secret as Akka configuration. As with EOS's sss keytab, anyone
/// with the client key may connect as a node or as a client that acts as any user.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Keytab
{
    private const string Certificate = "akka.remote.dot-netty.tcp.ssl.certificate";

    /// <summary>Reads the keytab. If it does not exist, first creates it, readable only by its owner.</summary>
    public static Config OpenOrCreate(string path)
    {
        if (!File.Exists(path))
            KeyFile.Create(path, "");
        return Read(path);
    }

    /// <summary>Reads the keytab.</summary>
    /// <exception cref="ConfigurationException">The file is damaged or has no client key.</exception>
    public static Config Read(string path) => KeyFile.Read(path);

    /// <summary>Returns the client key from the keytab, creating the file if it does not exist.</summary>
    public static string ClientKeyOf(string path) => OpenOrCreate(path).GetString(KeyFile.ClientKey);

    /// <summary>
    /// Reads the settings that a client needs from the keytab: the keys and, if specified, the certificate that nodes
    /// with a certificate file require.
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
