# shellcheck shell=sh
# 0.6.0 wrote no note. Its backup lies beside the file, or on a shelf.
mkdir -p site node/site bin
printf '#!/bin/sh\necho read >>reloads\n' >bin/nginx; chmod +x bin/nginx; PATH=$PWD/bin:$PATH
echo new >site/conf
for kind in beside shelf folder; do
    source=site/conf target=node/site/conf former=$PWD/node/site/.conf.n1.old
    [ "$kind" != folder ] || source=site/ target=node/site former=$PWD/node/.site.n1.old
    shelf=/var/tmp/.quorate-backup.$(printf %s "$former" | sha256sum | cut -d ' ' -f 1)
    echo "on n1 < copy '$source' to '$PWD/$target'; if changed < run 'nginx -s reload' >; require (succeeds 'test ! -e broken') >" >job.runbook
    leave_backup() {
        rm -f broken reloads; echo new >node/site/conf
        if [ "$kind" = folder ]; then
            mkdir -p "$former/old/site" "$former/made/site"; echo old >"$former/old/site/conf"; : >"$former/whole"
        else
            echo old >"$former"
        fi
        [ "$kind" != shelf ] || { mkdir -m 700 "$shelf"; ln -s "$former" "$shelf/origin"; mv "$former" "$shelf/old"; }
    }
    leave_backup
    ends 0 run job; has_text reloads read; has_text node/site/conf new
    no_leftovers

    leave_backup; touch broken
    ends 4 run job; has_text node/site/conf old
    no_leftovers

    # The file was written after its backup, so it is somebody else's work.
    leave_backup; touch broken
    ends 0 status; echo new >node/site/conf
    ends 4 run job; has_text node/site/conf new
    rm broken; ends 0 run job
    no_leftovers
done
