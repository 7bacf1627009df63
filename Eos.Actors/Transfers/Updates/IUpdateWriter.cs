using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Transfers;

/// <summary>The I/O of one kind of writer, for which <see cref="UpdateCommit"/> commits changes.</summary>
internal interface IUpdateWriter
{
    UpdateKind Kind { get; }

    /// <summary>
    /// The last attempt to commit exactly these changes, or null. It is set before the data is sent, so a writer can
    /// keep it for a later commit or another process.
    /// </summary>
    CommitAttempt? LastAttempt { get; set; }

    /// <summary>Opens an attempt, after which no earlier one can be committed.</summary>
    /// <returns>Null if the writer has stored the changes by an upload of its own.</returns>
    Task<OpenedAttempt?> OpenAsync(AvoidedFilesystems avoided);

    /// <summary>Called instead of sending the changes if an earlier attempt has stored them.</summary>
    /// <param name="next">The capability of the new open, which describes the file.</param>
    Task OnAlreadyStoredAsync(Capability next) => Task.CompletedTask;

    /// <summary>Returns true to retry at once in another way. Throws if the failure is final for this writer.</summary>
    /// <param name="failure">A gateway's <see cref="EosException"/> or a <see cref="TransferFault"/>.</param>
    ValueTask<bool> TryRecoverAsync(Exception failure) => new(false);

    /// <summary>Called before each retry. An exception ends the commit.</summary>
    Task PrepareRetryAsync(EosException error) => Task.CompletedTask;

    /// <summary>Creates the error for changes that may be stored, and cannot be repeated safely.</summary>
    EosException UnknownOutcomeError(string text) => new(Errno.InputOutput, text);
}

/// <summary>Says what changes do, which decides whether they can be repeated if their outcome is unknown.</summary>
internal enum UpdateKind
{
    /// <summary>The changes write at fixed offsets, and can be repeated.</summary>
    Write,

    /// <summary>The changes go to the current end of the file, so a repetition would store them twice.</summary>
    Append,

    /// <summary>The changes set the length, so a repetition could cut off another writer's data.</summary>
    Resize,
}

/// <summary>The filesystems that an attempt should do without.</summary>
/// <param name="ByUpdate">See <see cref="OpenUpdate.Avoided"/>.</param>
/// <param name="ByUpload">See <see cref="OpenWrite.Excluded"/>.</param>
internal readonly record struct AvoidedFilesystems(ImmutableArray<FsId> ByUpdate, ImmutableArray<FsId> ByUpload);

/// <summary>An update or upload that is open.</summary>
/// <param name="SendAsync">Sends the changes and awaits their commit. Throws <see cref="TransferFault"/>.</param>
internal sealed record OpenedAttempt(Capability Capability, Func<Task> SendAsync)
{
    /// <inheritdoc cref="Redirect.Appends"/>
    public string Appends { get; init; } = "";

    /// <inheritdoc cref="Redirect.MarksMount"/>
    public bool MarksMount { get; init; }

    /// <summary>The id of the mount whose ticket has opened the attempt, or null for any other writer.</summary>
    public ulong? Mount { get; init; }

    public bool IsUpdate => Capability.Updates is not null;

    public static OpenedAttempt Of(Redirect open, Func<Task> send) =>
        new(SignedCapability.Peek(open.Capability)!, send) { Appends = open.Appends, MarksMount = open.MarksMount };
}
