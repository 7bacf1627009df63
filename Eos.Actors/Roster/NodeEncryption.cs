using System.Text;
using Akka.Configuration;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Roster;

/// <summary>
/// Tracks the encryption of a node's folders. The node keeps a copy of the instance's requirement in its data folder,
/// so that it can refuse to start before its Raft member receives any metadata.
/// </summary>
internal sealed class NodeEncryption
{
    private readonly string _folder;
    private readonly string _file;
    private readonly string _backupFolder;
    private volatile EncryptionKind _ofBackupFolder;

    /// <param name="backupFolder">The folder of the node's scheduled backups, or empty if it has none.</param>
    public NodeEncryption(string dataFolder, EncryptionProbe probe, string backupFolder = "")
    {
        _folder = dataFolder;
        _file = Path.Combine(dataFolder, "encryption");
        _backupFolder = backupFolder;
        Probe = probe;
        Stored = File.Exists(_file) ? EncryptionRequirement.Parse(File.ReadAllText(_file)) : default;

        // The metadata store is often on a file system of its own.
        var ofMetadata = probe.Detect(Path.Combine(dataFolder, "qdb"));
        var ofFolder = probe.Detect(dataFolder);
        OfDataFolder = ofMetadata.IsEncrypted() || ofFolder == EncryptionKind.None ? ofFolder : ofMetadata;
    }

    public EncryptionProbe Probe { get; }

    public EncryptionKind OfDataFolder { get; }

    /// <summary>The copy of the requirement in the data folder.</summary>
    public EncryptionRequirement Stored { get; private set; }

    /// <summary>Checks the data folder against its copy of the requirement.</summary>
    /// <exception cref="ConfigurationException">Encryption is required, but the folder is not encrypted.</exception>
    public void CheckDataFolder()
    {
        if (Stored.IsRequired)
            RequireEncryptedFolder($". If the requirement has been lifted, remove {_file}");
    }

    /// <summary>Checks the data folder against the instance's requirement.</summary>
    /// <exception cref="ConfigurationException">Encryption is required, but the folder is not encrypted.</exception>
    public void CheckDataFolder(EncryptionRequirement requirement)
    {
        if (requirement.IsRequired)
            RequireEncryptedFolder("");
    }

    /// <summary>Checks whether the metadata was restored from before the requirement that this node knows.</summary>
    public bool IsMissingFrom(RosterState roster) => Stored.IsRequired && Stored.Serial > roster.Encryption.Serial;

    /// <summary>Copies the roster's requirement to the data folder.</summary>
    /// <exception cref="IOException">The write failed.</exception>
    public void Store(RosterState roster)
    {
        if (roster.Encryption == Stored || IsMissingFrom(roster))
            return;
        StableStorage.WriteFile(_file, Encoding.ASCII.GetBytes($"{roster.Encryption}\n"));
        Stored = roster.Encryption;
    }

    /// <summary>Examines the backup folder again. That blocks while a network file system does not respond.</summary>
    public void ProbeBackupFolder()
    {
        if (_backupFolder.Length > 0)
            _ofBackupFolder = Probe.Detect(_backupFolder);
    }

    public NodeInfo AddTo(NodeInfo info) =>
        info with
        {
            Encryption = OfDataFolder,
            EncryptionSerial = Stored.Serial,
            BackupFolder = _backupFolder,
            BackupEncryption = _ofBackupFolder,
        };

    private void RequireEncryptedFolder(string note)
    {
        if (!OfDataFolder.MayBeEncrypted())
            throw new ConfigurationException(
                $"the instance requires encryption, but the data folder {_folder} is not encrypted: "
                    + $"{EncryptionProbe.Advice}{note}"
            );
    }
}
