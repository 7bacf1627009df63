using System.Security.Cryptography;
using System.Text;

namespace Eos.Cli.Sync;

/// <summary>Remembers names by their digests, so that millions fit in memory. Safe for concurrent use.</summary>
internal sealed class NameSet
{
    private readonly HashSet<UInt128> _digests = [];

    /// <summary>Returns false if the name was added before.</summary>
    public bool Add(string name)
    {
        var digest = DigestOf(name);
        lock (_digests)
            return _digests.Add(digest);
    }

    public bool Contains(string name)
    {
        var digest = DigestOf(name);
        lock (_digests)
            return _digests.Contains(digest);
    }

    private static UInt128 DigestOf(string name) =>
        BitConverter.ToUInt128(SHA256.HashData(Encoding.UTF8.GetBytes(name)));
}
