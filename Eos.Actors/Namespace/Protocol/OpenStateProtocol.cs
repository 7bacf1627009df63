using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Defines the messages with which directories track the files that mounts have open.</summary>
internal static partial class OpenStateProtocol
{
    public static readonly Shape<KeyValuePair<FileId, Instant>> KeptCodec = new(
        "kept-file",
        (v, w) =>
        {
            w.UInt(1, v.Key.Value);
            w.At(2, v.Value);
        },
        r => KeyValuePair.Create(new FileId(r.UInt(1)), r.At(2))
    );

    /// <summary>Updates a mount's hold and returns <see cref="Held"/>. The gateway checks permissions.</summary>
    /// <param name="Name">The file's name, or empty if the file is detached.</param>
    [Message("dir.hold")]
    public sealed partial record Hold(
        DirectoryId Directory,
        Call Call,
        [Field(3)] string Name,
        [Field(4)] FileId File,
        [Field(5)] HoldKind Kind,
        [Field(6)] ulong Mount
    ) : IDetachedCommand
    {
        /// <inheritdoc cref="HoldProtocol.HoldFile.HasChanges"/>
        [Field(7)]
        public bool HasChanges { get; init; }

        /// <inheritdoc cref="HoldProtocol.HoldFile.Delegates"/>
        [Field(8)]
        public bool Delegates { get; init; }

        /// <summary>The <see cref="MountAuthor"/> of the request, or 0.</summary>
        [Field(9)]
        public ulong Author { get; init; }

        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) => [Name];

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => OpenStateRules.Hold(directory, this, facts);
    }

    [Message("dir.held")]
    public sealed partial record Held(DirectoryId Directory, OpId Op, [Field(3)] FileRecord File) : IReply;

    /// <param name="Name">The file's name, or empty if the file is detached.</param>
    /// <param name="State">The new state, or null if no mount has the file open.</param>
    [Message("dir.e.open-state-set")]
    public sealed partial record OpenStateSet(
        Stamp Stamp,
        [Field(2)] string Name,
        [Field(3)] FileId File,
        [Field(4)] OpenState? State
    ) : IRepeatableEvent
    {
        /// <summary>
        /// Whether the event recalls or revokes a delegation, and so is stored at once and ends the directory's leases.
        /// </summary>
        [Field(5)]
        public bool IsUrgent { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory) => OpenStateRules.Apply(directory, this);

        Touched IEvent.TouchedIn(DirectoryState before) =>
            Name.Length == 0 ? new() { Detached = [File] } : Touched.Entries(Name);
    }
}
