using System.Collections.Immutable;
using System.Globalization;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Defines what clients see of filesystems: the names used by data ports, and the reported state.</summary>
public static partial class FstProtocol
{
    /// <summary>The query key of the capability in data URLs: <c>http://host:port/eos/dev/x?cap=…</c>.</summary>
    public const string CapabilityQuery = "cap";

    /// <summary>The error response header that holds the decimal errno. The body holds the message.</summary>
    public const string ErrnoHeader = "X-Eos-Errno";

    /// <summary>The header with the numeric <see cref="ErrorReason"/> of an error that has one.</summary>
    internal const string ReasonHeader = "X-Eos-Reason";

    /// <summary>The error response header that names the failed filesystem, if it is not the responder.</summary>
    public const string FailedHeader = "X-Eos-Failed-Filesystem";

    /// <summary>The header that holds the size of a stored replica, in bytes.</summary>
    public const string SizeHeader = "X-Eos-Size";

    /// <summary>The header that holds the index of a stripe.</summary>
    public const string StripeHeader = "X-Eos-Stripe";

    /// <summary>The HEAD response header that locates a pack item: relative pack path, '@' and offset.</summary>
    internal const string ItemHeader = "X-Eos-Item";

    /// <summary>
    /// The server-to-server query key that selects one of the capability's locations. Without the key, a write goes to
    /// the head server.
    /// </summary>
    public const string ChainQuery = "eos.chain";

    /// <summary>The server-to-server query key for the modification time of all replicas, in nanoseconds.</summary>
    public const string ModifiedQuery = "eos.modified";

    /// <summary>The server-to-server query key to <c>keep</c> or <c>drop</c> the data written by an open.</summary>
    public const string SettleQuery = "eos.settle";

    /// <summary>The HEAD query key that requests the file length acknowledged to open writers.</summary>
    internal const string AnsweredQuery = "eos.answered";

    /// <summary>The header with the capability for a newly created file, or for a follow-up update.</summary>
    internal const string HandleHeader = "X-Eos-Handle";

    /// <summary>The metadata to correct from a replica's actual data. New values may only be appended.</summary>
    [Flags]
    public enum Correction
    {
        None = 0,

        /// <summary>The checksum in the namespace.</summary>
        Checksum = 1,

        /// <summary>The size in the namespace.</summary>
        Size = 2,

        /// <summary>The replica's record that is stored on disk next to the data.</summary>
        Record = 4,
    }

    /// <summary>
    /// The full state of a filesystem. A report with a higher sequence number in the same incarnation, or from a later
    /// incarnation, supersedes it.
    /// </summary>
    /// <param name="Incarnation">The start time of the FST in nanoseconds, which grows with each start.</param>
    [Message("fst.report")]
    [Wire("fst.report")]
    public sealed partial record FsReport(
        [Field(1)] FsIdentity Identity,
        [Field(2, Signed = true)] ConfigStatus Status,
        [Field(3)] FsHealth Health,
        [Field(4)] FsUsage Usage,
        [Field(5)] FsLoad Load,
        [Field(6)] ulong Incarnation,
        [Field(7)] ulong Sequence,
        [Field(8)] Instant At
    )
    {
        [Field(9)]
        public FsSystem System { get; init; } = FsSystem.None;

        /// <summary>Some of the files whose replicas are missing and that the filesystem could not repair.</summary>
        [Field(10)]
        internal ImmutableArray<FileId> Missing { get; init; } = [];

        /// <summary>Some of the files whose replicas are damaged and that the filesystem could not repair.</summary>
        [Field(11)]
        internal ImmutableArray<FileId> Broken { get; init; } = [];

        /// <summary>The latest files whose updates the disk has failed, oldest first.</summary>
        [Field(140)]
        internal ImmutableArray<FileId> FailedUpdates { get; init; } = [];
    }

    /// <summary>Describes the process that serves a filesystem, and its machine.</summary>
    /// <param name="Virtual">The virtual memory size in bytes, including reserved memory.</param>
    /// <param name="Started">The start time of the process.</param>
    /// <param name="Uptime">The uptime of the machine.</param>
    [Wire("fs-system")]
    public sealed partial record FsSystem(
        [Field(1)] ulong Virtual,
        [Field(2)] ulong Resident,
        [Field(3)] uint Threads,
        [Field(4)] uint Sockets,
        [Field(5)] string Version,
        [Field(6)] string Engine,
        [Field(7)] string Kernel,
        [Field(8)] Instant Started,
        [Field(9)] TimeSpan Uptime
    )
    {
        public static readonly FsSystem None = new(0, 0, 0, 0, "", "", "", Instant.Epoch, TimeSpan.Zero);
    }

    /// <summary>Describes a filesystem by its id, address, path, space, group and geotag.</summary>
    /// <param name="Host">The host name at which clients reach the data port.</param>
    /// <param name="Port">The HTTP data port.</param>
    /// <param name="Group">The group name, in the form `space.index`.</param>
    [Wire("fs-identity")]
    public sealed partial record FsIdentity(
        [Field(1)] FsId Id,
        [Field(2)] string Uuid,
        [Field(3)] string Host,
        [Field(4)] int Port,
        [Field(5)] string Path,
        [Field(6)] string Space,
        [Field(7)] string Group,
        [Field(8)] string Geotag
    )
    {
        /// <summary>The data port for <c>root://</c>, or 0 if there is none.</summary>
        [Field(9)]
        public int RootPort { get; init; }

        /// <summary>Whether other machines must connect to the data port by TLS.</summary>
        [Field(10)]
        internal bool IsEncrypted { get; init; }

        /// <summary>The name of the filesystem's node: the host and port of its data port.</summary>
        public string Node => $"{Host}:{Port.ToString(CultureInfo.InvariantCulture)}";
    }

    [Wire("fs-health")]
    public sealed partial record FsHealth(
        [Field(1, Signed = true)] BootStatus Boot,
        [Field(2)] Errno Error,
        [Field(3)] string Text
    )
    {
        /// <summary>Whether the filesystem has been ordered to sweep for files left by earlier runs.</summary>
        [Field(4)]
        public bool Swept { get; init; }

        /// <summary>Whether the disk may have lost copies and is being compared with the namespace.</summary>
        [Field(5)]
        internal bool IsComparing { get; init; }

        /// <summary>Whether the sweep for files left by earlier runs has not finished yet.</summary>
        [Field(6)]
        internal bool IsSweeping { get; init; }

        [Field(7)]
        internal Suspicion Suspicion { get; init; }

        [Field(8)]
        internal EncryptionKind Encryption { get; init; }

        /// <summary>Whether the disk is read-only because the instance requires encryption.</summary>
        [Field(9)]
        internal bool LacksEncryption { get; init; }

        internal bool IsSuspect => Suspicion != Suspicion.None;
    }

    /// <summary>The space and inode usage as the OS reports it, and the number of replicas on the FST.</summary>
    [Wire("fs-usage")]
    public sealed partial record FsUsage(
        [Field(1)] ulong Capacity,
        [Field(2)] ulong Free,
        [Field(3)] ulong Headroom,
        [Field(4)] ulong Inodes,
        [Field(5)] ulong InodesFree,
        [Field(6)] ulong Replicas
    )
    {
        /// <summary>The replica faults found since the server started.</summary>
        [Field(7, 8, 9)]
        public FsFaults Faults { get; init; }

        /// <summary>The number of replicas that lack block checksums because an older release stored them.</summary>
        [Field(10)]
        public ulong Unsummed { get; init; }

        /// <summary>The number of used bytes in packs that belong to no file.</summary>
        [Field(11)]
        internal ulong Dead { get; init; }

        /// <summary>The number of files that the running scan has checked, or null between passes.</summary>
        [Field(12)]
        internal ulong? Scanned { get; init; }

        /// <summary>When the last complete scan ended, or null if none has.</summary>
        [Field(13)]
        internal Instant? LastFullScan { get; init; }

        /// <summary>An id that is equal for filesystems that share their space, or 0 if it is unknown.</summary>
        [Field(14)]
        internal ulong Volume { get; init; }

        /// <summary>An id that is equal for filesystems on the same hardware, or 0 if it is unknown.</summary>
        [Field(15)]
        internal ulong Device { get; init; }

        public ulong Used => Capacity - Math.Min(Free, Capacity);
    }

    /// <summary>Counts the replicas found missing or damaged, and those since restored or deleted.</summary>
    public readonly record struct FsFaults(ulong Missing, ulong Broken, ulong Restored)
    {
        /// <summary>The number of faults that were found and are not resolved yet.</summary>
        public ulong Open => Missing + Broken > Restored ? Missing + Broken - Restored : 0;
    }

    /// <summary>The disk load (0 to 1), the rates in MB/s since the last report, and the open streams.</summary>
    [Wire("fs-load")]
    public sealed partial record FsLoad(
        [Field(1)] double Disk,
        [Field(2)] double ReadRate,
        [Field(3)] double WriteRate,
        [Field(4)] uint OpenForRead,
        [Field(5)] uint OpenForWrite
    )
    {
        public static readonly FsLoad Idle = new(0, 0, 0, 0, 0);

        /// <summary>The start time of the oldest open stream, or null if there is none.</summary>
        [Field(6)]
        internal Instant? OldestTransfer { get; init; }

        /// <summary>The number of calls that the device has failed since the server started.</summary>
        [Field(7)]
        internal ulong Errors { get; init; }

        /// <summary>The mean duration of the calls since the last report, without their time in the queue.</summary>
        [Field(8)]
        internal TimeSpan Latency { get; init; }

        /// <summary>The mean number of concurrent calls since the last report.</summary>
        [Field(9)]
        internal uint Running { get; init; }

        [Field(10)]
        internal uint Queued { get; init; }

        /// <summary>The age of the oldest running call.</summary>
        [Field(11)]
        internal TimeSpan OldestCall { get; init; }

        /// <summary>The duration of the last slow probe, or zero if there was none recently.</summary>
        [Field(12)]
        internal TimeSpan SlowProbe { get; init; }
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
