using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;

namespace Eos.Remoting;

/// <summary>The cluster keys of a node or client, reloaded whenever the key file changes. Thread-safe.</summary>
internal sealed class KeyRing
{
    private static readonly ConditionalWeakTable<ActorSystem, KeyRing?> All = [];

    private readonly Lock _gate = new();
    private readonly string _file;
    private ClusterKeys _keys;
    private DateTime _writtenAt;

    private KeyRing(Config config)
    {
        _file = config.GetString(KeyFile.PathKey, "");
        _keys = KeysIn(config, null);
    }

    /// <summary>The current keys. While the file can't be read, the previous keys stay in use.</summary>
    public ClusterKeys Keys
    {
        get
        {
            lock (_gate)
            {
                if (_file.Length > 0)
                    Reload();
                return _keys;
            }
        }
    }

    /// <summary>Returns the key ring of a configuration, or null if it has no key.</summary>
    public static KeyRing? From(Config config) =>
        config.GetString(KeyFile.ClientKey, "").Length > 0 ? new KeyRing(config) : null;

    /// <summary>Returns the shared key ring of an actor system, or null if it has no key.</summary>
    public static KeyRing? Find(ActorSystem system) => All.GetValue(system, s => From(s.Settings.Config));

    /// <summary>Writes the secrets to the key file and starts using them.</summary>
    /// <exception cref="IOException">The write failed, and the previous keys stay in use.</exception>
    /// <exception cref="UnauthorizedAccessException">The file is not writable.</exception>
    public void Store(string current, string? next)
    {
        if (_file.Length == 0)
            throw new IOException($"{KeyFile.ClientKey} is set in the node's settings; move it to the keytab");
        KeyFile.Replace(_file, current, next);
        lock (_gate)
            _writtenAt = default; // Force a reload, since two writes may have the same timestamp.
    }

    private void Reload()
    {
        try
        {
            var writtenAt = KeyFile.WrittenAt(_file);
            if (writtenAt == _writtenAt)
                return;
            _keys = KeysIn(KeyFile.Read(_file), _keys);
            _writtenAt = writtenAt;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ConfigurationException)
        {
            // The file may be in the middle of being copied. The next call retries.
        }
    }

    /// <param name="known">Keys to reuse instead of deriving them again.</param>
    private static ClusterKeys KeysIn(Config config, ClusterKeys? known)
    {
        var next = config.GetString(KeyFile.NextKey, "");
        return new ClusterKeys(KeyOf(config.GetString(KeyFile.ClientKey)), next.Length > 0 ? KeyOf(next) : null);

        ClusterKey KeyOf(string secret) =>
            new[] { known?.Current, known?.Next }.FirstOrDefault(key => key?.Secret == secret)
            ?? new ClusterKey(secret);
    }
}
