using System.Collections.Immutable;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Defines what clients see of filesystems: the names used by data ports, and the reported state.</summary>
public static partial class FstProtocol
{
    /// <summary>Query key of the capability in data URLs: `http://host:port/eos/dev/x?cap=…`.</summary>
    public const string CapabilityQuery = "cap";

    /// <summary>Header of an HTTP refusal: the errno as a decimal number; the body is the text.</summary>
    public const string ErrnoHeader = "X-Eos-Errno";

    /// <summary>
    /// Header of an HTTP refusal: the filesystem that could not do its part, if it is not the one that answers.
    /// </summary>
    public const string FailedHeader = "X-Eos-Failed-Filesystem";

    /// <summary>Header of a stored replica: its bytes.</summary>
    public const string SizeHeader = "X-Eos-Size";

    /// <summary>Header of a stripe: its index.</summary>
    public const string StripeHeader = "X-Eos-Stripe";

    /// <summary>Answers HEAD of bytes in a pack: its path below the filesystem, `@`, and their offset.</summary>
    internal const string ItemHeader = "X-Eos-Item";

    /// <summary>
    /// Query key between data servers: which of the capability's places is meant. Without it a write means the head.
    /// </summary>
    public const string ChainQuery = "eos.chain";

    /// <summary>Query key between data servers: the modification time that all replicas get, in nanoseconds.</summary>
    public const string ModifiedQuery = "eos.modified";

    /// <summary>Query key between data servers: `keep` or `drop` what the place holds of the open.</summary>
    public const string SettleQuery = "eos.settle";

    /// <summary>Query key of a HEAD: the length that was answered to the file's open writers is wanted.</summary>
    internal const string AnsweredQuery = "eos.answered";

    /// <summary>The capability by which the client holds a file that it has just created.</summary>
    internal const string HandleHeader = "X-Eos-Handle";

    /// <summary>What the bytes of a replica overrule. Append only.</summary>
    [Flags]
    public enum Correction
    {
        None = 0,

        /// <summary>The checksum that the namespace has.</summary>
        Checksum = 1,

        /// <summary>The size that the namespace has.</summary>
        Size = 2,

        /// <summary>The record beside the bytes.</summary>
        Record = 4,
    }

    /// <summary>
    /// A filesystem's whole state; a later sequence number of the same or a later incarnation replaces it.
    /// </summary>
    /// <param name="Incarnation">Grows with each start of the FST (the moment of its start in nanoseconds).</param>
    public sealed record FsReport(
        FsIdentity Identity,
        ConfigStatus Status,
        FsHealth Health,
        FsUsage Usage,
        FsLoad Load,
        ulong Incarnation,
        ulong Sequence,
        Instant At
    )
    {
        public FsSystem System { get; init; } = FsSystem.None;

        /// <summary>Some replicas that are gone, and that the filesystem could not make again by itself.</summary>
        internal ImmutableArray<FileId> Missing { get; init; } = [];

        /// <summary>The same of damaged ones.</summary>
        internal ImmutableArray<FileId> Broken { get; init; } = [];
    }

    /// <summary>The process that serves a filesystem, and its machine.</summary>
    /// <param name="Virtual">Bytes of memory, with what is only reserved.</param>
    /// <param name="Started">When the process started.</param>
    /// <param name="Uptime">Of the machine.</param>
    public sealed record FsSystem(
        ulong Virtual,
        ulong Resident,
        uint Threads,
        uint Sockets,
        string Version,
        string Engine,
        string Kernel,
        Instant Started,
        TimeSpan Uptime
    )
    {
        public static readonly FsSystem None = new(0, 0, 0, 0, "", "", "", Instant.Epoch, TimeSpan.Zero);
    }

    /// <summary>Describes a filesystem by its id, address, path, space, group and geotag.</summary>
    /// <param name="Host">The host name at which clients reach the data port.</param>
    /// <param name="Port">The HTTP data port.</param>
    /// <param name="Group">The group name, in the form `space.index`.</param>
    public sealed record FsIdentity(
        FsId Id,
        string Uuid,
        string Host,
        int Port,
        string Path,
        string Space,
        string Group,
        string Geotag
    )
    {
        /// <summary>The data port of `root://`; 0: there is none.</summary>
        public int RootPort { get; init; }

        /// <summary>The data port moves contents by TLS only.</summary>
        internal bool IsEncrypted { get; init; }

        /// <summary>The name of its node: where the data port is reached.</summary>
        public string Node => $"{Host}:{Port.ToString(CultureInfo.InvariantCulture)}";
    }

    public sealed record FsHealth(BootStatus Boot, Errno Error, string Text)
    {
        /// <summary>The order to look for what earlier runs left has come.</summary>
        public bool Swept { get; init; }

        /// <summary>The disk may have lost copies, and is being compared with the namespace.</summary>
        internal bool IsComparing { get; init; }

        /// <summary>The sweep for what earlier runs left has not finished.</summary>
        internal bool IsSweeping { get; init; }
    }

    /// <summary>
    /// Bytes and inodes as the operating system counts them; <paramref name="Replicas"/>: files that the FST holds.
    /// </summary>
    public sealed record FsUsage(
        ulong Capacity,
        ulong Free,
        ulong Headroom,
        ulong Inodes,
        ulong InodesFree,
        ulong Replicas
    )
    {
        /// <summary>What was found wrong since the server started.</summary>
        public FsFaults Faults { get; init; }

        /// <summary>Replicas whose blocks have no checksums yet, because an earlier version stored them.</summary>
        public ulong Unsummed { get; init; }

        /// <summary>Used bytes of packs that belong to no file.</summary>
        internal ulong Dead { get; init; }

        public ulong Used => Capacity - Math.Min(Free, Capacity);
    }

    /// <summary>Replicas that were found missing or broken, and those that were made again or deleted.</summary>
    public readonly record struct FsFaults(ulong Missing, ulong Broken, ulong Restored)
    {
        /// <summary>Found and not made good.</summary>
        public ulong Open => Missing + Broken > Restored ? Missing + Broken - Restored : 0;
    }

    /// <summary>Load 0 to 1, rates in MB/s over the last report interval, streams open now.</summary>
    public sealed record FsLoad(double Disk, double ReadRate, double WriteRate, uint OpenForRead, uint OpenForWrite)
    {
        public static readonly FsLoad Idle = new(0, 0, 0, 0, 0);

        /// <summary>When the oldest of the open streams began; null: there is none.</summary>
        internal Instant? OldestTransfer { get; init; }
    }

    /// <summary>
    /// Specifies the status that an administrator configured for a filesystem. As in EOS, each value allows more than
    /// the previous one. New values may only be appended.
    /// </summary>
    public enum ConfigStatus
    {
        Unknown = -1,
        Off = 0,
        Empty = 1,
        DrainDead = 2,
        GroupDrain = 3,
        Drain = 4,
        ReadOnly = 5,
        WriteOnce = 6,
        ReadWrite = 7,
    }

    /// <summary>
    /// Specifies how far the startup of a filesystem has progressed. New values may only be appended.
    /// </summary>
    public enum BootStatus
    {
        OperationError = -2,
        BootFailure = -1,
        Down = 0,
        BootSent = 1,
        Booting = 2,
        Booted = 3,
    }
}
