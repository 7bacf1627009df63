using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using static Eos.Api.KeyProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Stores the record of a multipart upload in the directory of its key, which it creates if needed.</summary>
internal sealed class BeginUploadOperation(
    NewUpload upload,
    PrepareKey request,
    VirtualIdentity who,
    OperationFacts facts
) : KeyOperation(request with { At = AddressOf(upload, request) }, who, facts)
{
    /// <summary>The max number of times that other requests may remove the directory as empty.</summary>
    private const int MaxMissingFolders = 16;

    private readonly KeyAddress _at = AddressOf(upload, request);

    protected override async Task<IFinal> RunInBucketAsync()
    {
        if (!UploadNames.IsId(upload.Id))
            return Refuse(Errno.Invalid, $"an upload id must have {UploadNames.IdLength} hexadecimal digits");

        var answer = await BeginAsync();
        if (answer is Refused { Why: not Errno.Exists }) // An abort removes the directories that were created.
            await WithOwnIdAsync(call => new DropUploadOperation(new(HeadOf(call), _at), Who, Facts).RunAsync(Context));
        return answer;
    }

    private static KeyAddress AddressOf(NewUpload upload, PrepareKey request) =>
        new(request.At.Bucket, request.At.BucketId, request.At.Key) { Upload = upload.Id };

    /// <remarks>The directory is always looked up in its parent, since the cached one may have been renamed.</remarks>
    private async Task<IFinal> BeginAsync()
    {
        for (var tries = 0; tries < MaxMissingFolders; tries++)
        {
            if (await MakeFoldersAsync() is { } failure)
                return failure;
            if (await TryBeginAsync() is { } answer)
                return answer;
        }

        return Refuse(Errno.TryAgain, $"{Folder}: the directory keeps being removed concurrently");
    }

    /// <returns>The response, or null if the directory does not exist.</returns>
    private async Task<IFinal?> TryBeginAsync()
    {
        var (folder, end) = await GetEffectiveDirectoryAsync(Folder);
        if (end is not null)
            return end is Refused { Why: Errno.NoEntry or Errno.NotADirectory or Errno.Loop } ? null : end;
        if (folder.Links > 0)
            return null;

        var (name, path) = (UploadNames.RecordOf(upload.Id), Folder.Child(Name));
        var (choice, invalid) = LayoutPolicy.FindSpace(Facts.QuestionOf(folder.Record.Attributes));
        if (invalid is not null)
            return Refuse(invalid, path);
        if (
            await Quota.AskQuotaAsync(folder, choice.Space, 0, name, replaces: false, isInline: true) is
            ({ } exceeded, _)
        )
            return Refuse(exceeded, path);

        var file = new FileId(await Context.NextNumberAsync(IdProtocol.Counter.File));
        var attributes = UploadAttributes.ForRecord(_at, upload.Attributes, ChooseFilesystems(choice));
        (var reply, end) = await AskFolderAsync(Folder, at => new UploadCommands.BeginUpload(
            at,
            Call,
            name,
            file,
            attributes
        ));
        return reply switch
        {
            null => end,
            DirectoryProtocol.Done => new KeyFound(Op, $"{Folder}", null) { HasBegunUpload = true },
            _ => Refuse(reply, path),
        };
    }

    /// <summary>Returns the preferred filesystems of the parts, or none if each must find its own.</summary>
    private ImmutableArray<FsId> ChooseFilesystems(LayoutChoice choice)
    {
        var wanted = PlacementRequest.For(choice.Space, choice.Layout, choice.Booking, Facts.Turn) with
        {
            Group = choice.Group,
            Policy = choice.Placement,
            ClientGeotag = Who.Geotag,
            IsDataHere = Facts.ForwardedFrom is null,
        };
        return Facts.PlaceUpload(wanted, []) is (var chosen, null) ? chosen : [];
    }
}
